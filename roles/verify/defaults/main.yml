verify_keeps_time: true
verify_owns_kernel: true
verify_edge_ports: []
verify_registry_port: 0
verify_images: {}
verify_metrics_directory: /var/lib/prometheus/node-exporter
verify_backup_nodes: []
verify_proves_restores: false
verify_recovery: {}
verify_more_items: []
verify_monitors: []
verify_accepted: {}
verify_strict: true
verify_pending: []
verify_has_standby: true
verify_public_address: "{{ verify_address }}"
verify_source_address: ""
verify_builtin_openings: []
