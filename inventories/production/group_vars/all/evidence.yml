# Where runbooks keep their run records: one directory per run, with reason, operator, phases and verdict. Keep it for
# audits.
evidence_directory: "{{ production_state_dir }}/evidence"

# Whether drills are allowed. A drill powers off or partitions a region on purpose. Enable this only for the day of the
# drill: while it is on, one mistaken -e drill=true causes an outage.
drills_allowed: false

# Seconds of inactivity after which a runbook's lock can be taken over. It must exceed the longest phase, or two
# runbooks can run at once.
evidence_lock_stale_seconds: 1800

# The directory of node_exporter's textfile collector on the operations hosts. Each drill writes its metrics there.
evidence_metrics_directory: /var/lib/prometheus/node-exporter
