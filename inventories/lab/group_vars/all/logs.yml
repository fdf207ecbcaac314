# Audit log retention on each host, in days.
logs_audit_days: 90
