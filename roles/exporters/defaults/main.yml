exporters_bind_address: 127.0.0.1
exporters_host_port: 9100
exporters_containers_port: 9101
exporters_containers: []
exporters_nodes: []
exporters_image: ""
exporters_nodes_image: ""
exporters_redis_password: ""
exporters_units: [auditd, chrony, docker, docker-registry, gdnsd, holdfast-.+, nftables, restic-rest-server, rsyslog, ssh]
