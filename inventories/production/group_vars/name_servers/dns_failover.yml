# To keep the records on an existing primary name server instead of these two, set dns_failover_provider: rfc2136 and
# dns_failover_update_* (docs/public-names.md). That provider does not remove a failed edge from the records.

# Two name servers in different regions, so that DNS survives the loss of either.
dns_failover_name_servers:
  - {name: ns1.kv.example.net, address: 192.0.2.20}
  - {name: ns2.kv.example.net, address: 198.51.100.11}

dns_failover_initial_epoch: 1

# A failed edge leaves the DNS answer within interval + 2 x timeout + 1 seconds (here 6), and all caches one TTL later.
# The total must not exceed 10. A lower TTL means more queries. A lower timeout can mark a busy edge as down.
dns_failover_ttl_seconds: 3
dns_failover_check_interval_seconds: 1
dns_failover_check_timeout_seconds: 2
