app_replicas: 2
app_peer_nodes: []
app_changing_nodes: []
app_peer_region: ""
app_secret_key_previous: ""
app_token_rate_limits: ""
# BEGIN generated from app/src/holdfast/settings.py by holdfast_cli.dev.declarations
app_network_timeout_seconds: 1.0
app_max_clock_drift_ms: 500
app_expiry_grace_seconds: 1800
app_max_staleness_ms: 5000
app_max_value_bytes: 1048576
app_log_level: INFO
app_circuit_breaker_threshold: 5
app_circuit_breaker_window_seconds: 10
app_rate_limits: 1000 per hour;100 per minute
app_workers: 1
app_drain_seconds: 5
app_audit_pseudonymise: true
app_outbox_max_bytes: 268435456
app_tfstate: false
app_failover_detection_seconds: 6
app_failover_rpo_seconds: 300
# END generated
app_monitors: {}
app_playbook_command: ansible-playbook <playbook> -i inventories/<env>
app_cpus: "1.0"
app_memory_limit: 256M
app_only: []
app_node_access: {}
app_witness: ""
app_version_history: []
