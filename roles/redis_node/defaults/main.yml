redis_node_bind_address: 127.0.0.1
redis_node_advertise_address: ""
redis_node_data_directory: /srv/holdfast/redis
redis_node_maxmemory_bytes: 1073741824
redis_node_memory_limit_bytes: "{{ redis_node_maxmemory_bytes | int * 2 }}"
redis_node_cpus: "1.0"
redis_node_maxclients: 10000
redis_node_start_timeout_seconds: 300
redis_node_sync_timeout_seconds: 3600
redis_node_replace_lost: []
redis_node_planned: false
redis_node_only: []
redis_node_other_region: []
redis_node_follows_at_first: false
redis_node_write_bytes_per_second: 65536
redis_node_tolerated_outage_seconds: 600
redis_node_metrics_password: ""
redis_node_backup_password: ""
redis_node_service_password_previous: ""
redis_node_operator_password_previous: ""
redis_node_replica_password_previous: ""
redis_node_without: "{{ [without | default([])] | flatten | map('split', ',') | flatten }}"
redis_node_has_agent: false
