# What people see: the pages that Prometheus serves and the files for Grafana are made of this list. Each panel asks a question.
# unit: s, ms, B, B/s, /s, ratio (shown as per cent) or nothing. limit: a line, behind which an alert stands; a number, or the name of one of the settings.
# Every selector of a scraped metric has part_of="holdfast", so that a shared Prometheus shows none of its other targets here.
# In a legend [[x]] is the label x.
- name: service
  title: Are clients served?
  panels:
    - title: "Requests: how many?"
      unit: /s
      queries:
        "[[region]] [[mode]]": region_mode:requests:rate30s
    - title: "Failed: what share, through our fault?"
      unit: ratio
      limit: 0.05
      queries:
        "[[region]] [[mode]]": region_mode:errors:rate30s / region_mode:requests:rate30s
    - title: "Slowest in a hundred: longer than half a second?"
      unit: s
      limit: 0.5
      queries:
        "[[mode]] [[operation]]": histogram_quantile(0.99, sum by (mode, operation, le) (rate(app_request_latency_seconds_bucket{part_of="holdfast"}[1m])))
    - title: "Turned away: who, and why?"
      unit: /s
      queries:
        "[[status]]": sum by (status) (rate(app_requests_total{part_of="holdfast", status=~"rate_limited|unauthorized|forbidden|fenced|too_large"}[1m]))
    - title: "Ready replicas: has each zone something to answer with?"
      queries:
        "[[zone]] [[proxy]]": haproxy_backend_active_servers{part_of="holdfast", proxy=~"cp_zone|ap_zone"}
    - title: "Log that waits: does anybody read it?"
      unit: B
      limit: 1048576
      queries:
        "[[instance]]": max by (instance) (log_bytes_waiting{part_of="holdfast"})

- name: nodes
  title: Do the nodes agree and answer?
  panels:
    - title: "Usable nodes: how many more may be lost?"
      queries:
        "[[region]]": region:nodes_usable:max
        "majority of [[region]]": floor(region:nodes:count / 2) + 1
    - title: "Breakers: which node is left out?"
      queries:
        "[[region]] [[node]]": max by (region, node) (circuit_breaker_state{part_of="holdfast"})
    - title: "Staleness: how far is a zone behind another's writes?"
      unit: ms
      limit: max_staleness_ms
      queries:
        "[[zone]] behind [[node]]": max by (zone, node) (data_staleness_ms{part_of="holdfast"})
    - title: "Failed connections: which node is not reached?"
      unit: /s
      queries:
        "[[region]] [[node]]": sum by (region, node) (rate(db_connection_failures_total{part_of="holdfast"}[1m]))
    - title: "Replicated: do AP writes reach the other zones?"
      unit: /s
      queries:
        "[[zone]] from [[node]]": sum by (zone, node) (rate(ap_replication_applied_total{part_of="holdfast"}[1m]))
    - title: "Waiting: what piles up?"
      queries:
        "[[zone]] parked": max by (zone) (ap_parked_entries{part_of="holdfast"})
        "[[zone]] outbox": max by (zone) (ap_outbox_entries{part_of="holdfast"})
        "[[zone]] deletes": max by (zone) (tombstones_waiting{part_of="holdfast"})
    - title: "Clocks: whose is off?"
      unit: ms
      limit: 500
      queries:
        "[[region]] [[node]]": max by (region, node) (abs(node_clock_offset_ms{part_of="holdfast"}))
    - title: "Memory: when are writes refused?"
      unit: ratio
      limit: 0.85
      queries:
        "[[region]] [[node]]": max by (region, node) (redis_memory_used_bytes{part_of="holdfast"} / (redis_memory_max_bytes{part_of="holdfast"} > 0))

- name: regions
  title: Could we lose a region?
  panels:
    - title: "Serving: which region?"
      queries:
        "[[region]]": region:serving:bool
    - title: "The standby's lag: what would be lost now?"
      unit: s
      limit: region_rpo_seconds
      queries:
        "[[region]] [[node]]": max by (region, node) (region_replication_lag_seconds{part_of="holdfast"})
    - title: "Settled: is a promotion finished?"
      queries:
        "[[region]]": min by (region) (region_settled{part_of="holdfast"})
    - title: "Drills: how long were we gone, how much was lost?"
      unit: s
      queries:
        "RTO of [[runbook]]": max by (runbook) (holdfast_drill_rto_seconds{part_of="holdfast"})
        "RPO of [[runbook]]": max by (runbook) (holdfast_drill_rpo_seconds{part_of="holdfast"})
    - title: "Proofs: how old are drill, backup and verified restore?"
      unit: s
      queries:
        "drill of [[runbook]]": time() - max by (runbook) (holdfast_drill_last_success_timestamp_seconds{part_of="holdfast"})
        "backup of [[instance]] [[node]]": time() - max by (instance, node) (holdfast_backup_last_success_timestamp_seconds{part_of="holdfast"})
        "restore of [[host]] [[node]]": time() - max by (host, node) (holdfast_backup_verified_restore_last_success_timestamp_seconds{part_of="holdfast"})

- name: hosts
  title: Are the machines well?
  panels:
    - title: "Processor: who is busy?"
      unit: ratio
      queries:
        "[[instance]]": 1 - avg by (instance) (rate(node_cpu_seconds_total{part_of="holdfast", mode="idle"}[1m]))
    - title: "Memory: who runs out?"
      unit: ratio
      queries:
        "[[instance]]": 1 - node_memory_MemAvailable_bytes{part_of="holdfast"} / node_memory_MemTotal_bytes{part_of="holdfast"}
    - title: "Free disk: who fills up?"
      unit: ratio
      limit: 0.15
      queries:
        "[[instance]] [[mountpoint]]": instance_mountpoint:disk_free:ratio
    - title: "Waiting for disks: whose are slow?"
      unit: ratio
      queries:
        "[[instance]]": avg by (instance) (rate(node_cpu_seconds_total{part_of="holdfast", mode="iowait"}[1m]))
    - title: "Network: who sends how much?"
      unit: B/s
      queries:
        "[[instance]]": sum by (instance) (rate(node_network_transmit_bytes_total{part_of="holdfast", device!~"lo|veth.*|br-.*|docker.*"}[1m]))
    - title: "Certificates: which ends next?"
      unit: s
      queries:
        "[[instance]] [[port]] [[certificate]]": min by (instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time()
    - title: "Silent sources: what are we blind to?"
      queries:
        "[[instance]] [[job]]": count by (instance, job) (up{part_of="holdfast"} == 0) or vector(0)
