- name: Point the DNS records at the region
  dns_failover_update:
    server: "{{ dns_failover_update_server }}"
    zone: "{{ dns_failover_update_zone }}"
    domain: "{{ dns_failover_domain }}"
    key_name: "{{ dns_failover_update_key_name }}"
    key_algorithm: "{{ dns_failover_update_key_algorithm }}"
    key_secret: "{{ dns_failover_update_key_secret }}"
    ttl_seconds: "{{ dns_failover_ttl_seconds | int }}"
    addresses: "{{ __dns_failover_answered }}"
    others: "{{ dns_failover_asked_servers | difference([dns_failover_update_server]) }}"
    region: "{{ dns_failover_region }}"
    epoch: "{{ dns_failover_epoch | int }}"
    moves: true
