dns_failover_observed:
  from: observe
  description: "This name server's response, with `answers`, `server`, `region` and `epoch`."
dns_failover_agreed:
  from: verify
  description: The `region` and `epoch` that all name servers return.
