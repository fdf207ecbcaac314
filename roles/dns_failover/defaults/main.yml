dns_failover_provider: gdnsd
dns_failover_initial_epoch: 1
dns_failover_cp_port: 5001
dns_failover_ap_port: 5002
dns_failover_ttl_seconds: 3
dns_failover_check_interval_seconds: 1
dns_failover_check_timeout_seconds: 2
dns_failover_contact: hostmaster
dns_failover_public_address: "{{ dns_failover_bind_address }}"
dns_failover_routes: {}
dns_failover_asked_servers: "{{ dns_failover_name_servers | map(attribute='address') | list }}"
dns_failover_known: []
dns_failover_update_server: ""
dns_failover_update_zone: "{{ dns_failover_domain }}"
dns_failover_update_key_name: ""
dns_failover_update_key_algorithm: hmac-sha256
dns_failover_update_key_secret: ""
dns_failover_left_out: []
dns_failover_challenge_server: ""
dns_failover_follows_health: false
