safeguards_zone: {}
safeguards_wait_seconds: 60
safeguards_zone_hosts: []
safeguards_connections: []
