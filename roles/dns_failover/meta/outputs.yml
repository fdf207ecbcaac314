dns_failover_observed:
  from: observe
  description: "This name server's response, with `answers`, `server`, `region` and `epoch`."
dns_failover_agreed:
  from: verify
  description: The `region` and `epoch` that all name servers return.
dns_failover_outdated:
  from: compare
  description: Whether this server is deployed, with other settings than the inventory's.
