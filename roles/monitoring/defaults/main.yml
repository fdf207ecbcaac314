monitoring_bind_address: 127.0.0.1
monitoring_advertise_address: "{{ monitoring_bind_address }}"
monitoring_public_addresses: {}
monitoring_username: holdfast
monitoring_readers: {}
monitoring_health_image: ""
monitoring_tls: []
monitoring_name_servers: []
monitoring_host_port: 9100
monitoring_containers_port: 9101
monitoring_edge_cp_port: 5001
monitoring_edge_ap_port: 5002
monitoring_receivers: []
monitoring_template_files: []
monitoring_heartbeat_url: ""
monitoring_days: 30
monitoring_storage_bytes: 10737418240
monitoring_max_staleness_ms: 5000
monitoring_latency_ms: 500
monitoring_rpo_seconds: 300
monitoring_backup_seconds: 0
monitoring_upkeep_days: 14
monitoring_keeps_time: true
monitoring_records_directory: /var/lib/holdfast-records
monitoring_playbook_command: ansible-playbook <playbook> -i inventories/<env>
monitoring_runbook_base_url: ""
monitoring_data_directories: [/srv/holdfast/redis, /srv/holdfast/backup, /srv/holdfast/restic]
monitoring_silenced: [none]
monitoring_silence_seconds: 600
monitoring_silence_reason: planned work
monitoring_renewal: {}
monitoring_resolve_seconds: 60
monitoring_link_cut: false
monitoring_away: ""
monitoring_away_seconds: 3600
monitoring_outage_seconds: 0
