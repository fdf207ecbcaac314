network_checks_connections: true
network_round_trip_ms: "0"
network_ssh_hosts: "{{ ansible_play_hosts }}"
network_ssh_timeout_seconds: 2
