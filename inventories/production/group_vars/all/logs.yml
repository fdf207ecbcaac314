# Retention of each host's audit log (/var/log/holdfast/audit.jsonl), in days. Set it from your audit policy. A write
# takes about 300 bytes, and less than a tenth of that after a day: 10 writes per second need 250 MB for the current day
# and 2 GB for 90 days.
logs_audit_days: 90

# A file that exceeds this size, after many writes or a flood of rejected requests, is rotated within the hour.
logs_audit_file_max_bytes: 104857600

# Service events that also go into the host's audit log. The default is writes, circuit breaker changes and rejected
# clients. If your policy requires reads to be logged too, use all.
# logs_service_events: [all]

# Retention of the audit log archive, in days; 0 disables it. The archive is stored with the backups (backup.yml).
logs_archive_days: 400

# Retention of the collected audit logs on the monitors, in days. A monitor needs disk space for the logs of all hosts
# that send to it.
logs_collected_days: 90
