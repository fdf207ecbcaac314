# The dashboards. Prometheus's console pages and the Grafana export are both generated from this list; `name` is the
# page's URL and Grafana uid.
# unit: s, ms, B, B/s, /s, ratio (shown as a percentage) or none. limit: the threshold line, as a number or the name of
# a setting. Every selector of a scraped metric has part_of="holdfast", so that a shared Prometheus shows none of its
# other targets here. In a legend [[x]] is the label x.
- name: service
  title: Service
  panels:
    - title: "Request rate"
      unit: /s
      queries:
        "[[region]] [[mode]]": region_mode:requests:rate30s
    - title: "Server error rate (threshold 5%)"
      unit: ratio
      limit: 0.05
      queries:
        "[[region]] [[mode]]": region_mode:errors:rate30s / region_mode:requests:rate30s
    - title: "p99 latency"
      unit: s
      limit: latency_seconds
      queries:
        "[[mode]] [[operation]]": >-
          histogram_quantile(0.99, sum by (mode, operation, le)
          (rate(app_request_latency_seconds_bucket{part_of="holdfast"}[1m])))
    - title: "Rejected requests by status"
      unit: /s
      queries:
        "[[status]]": >-
          sum by (status) (rate(app_requests_total{part_of="holdfast",
          status=~"rate_limited|unauthorized|forbidden|fenced|too_large"}[1m]))
    - title: "Ready app instances per zone"
      queries:
        "[[zone]] [[proxy]]": haproxy_backend_active_servers{part_of="holdfast", proxy=~"cp_zone|ap_zone"}
    - title: "Unread log buffer (threshold 1 MiB)"
      unit: B
      limit: 1048576
      queries:
        "[[instance]]": max by (instance) (log_bytes_waiting{part_of="holdfast"})

- name: nodes
  title: Nodes
  panels:
    - title: "Usable nodes and quorum"
      queries:
        "[[region]]": region:nodes_usable:max
        "[[region]] quorum": floor(region:nodes:count / 2) + 1
    - title: "Circuit breaker state (0 = closed)"
      queries:
        "[[region]] [[node]]": max by (region, node) (circuit_breaker_state{part_of="holdfast"})
    - title: "AP replication lag between zones"
      unit: ms
      limit: max_staleness_ms
      queries:
        "[[zone]] behind [[node]]": max by (zone, node) (data_staleness_ms{part_of="holdfast"})
    - title: "Connection failures per node"
      unit: /s
      queries:
        "[[region]] [[node]]": sum by (region, node) (rate(db_connection_failures_total{part_of="holdfast"}[1m]))
    - title: "AP replication throughput"
      unit: /s
      queries:
        "[[zone]] from [[node]]": sum by (zone, node) (rate(ap_replication_applied_total{part_of="holdfast"}[1m]))
    - title: "Backlogs: parked writes, outbox, tombstones"
      queries:
        "[[zone]] parked": max by (zone) (ap_parked_entries{part_of="holdfast"})
        "[[zone]] outbox": max by (zone) (ap_outbox_entries{part_of="holdfast"})
        "[[zone]] tombstones": max by (zone) (tombstones_waiting{part_of="holdfast"})
    - title: "Clock offset (threshold 500 ms)"
      unit: ms
      limit: 500
      queries:
        "[[region]] [[node]]": max by (region, node) (abs(node_clock_offset_ms{part_of="holdfast"}))
    - title: "Redis memory usage (threshold 85%)"
      unit: ratio
      limit: 0.85
      queries:
        "[[region]] [[node]]": >-
          max by (region, node) (redis_memory_used_bytes{part_of="holdfast"} /
          (redis_memory_max_bytes{part_of="holdfast"} > 0))

- name: regions
  title: Disaster recovery
  panels:
    - title: "Active region (1 = active)"
      queries:
        "[[region]]": region:serving:bool
    - title: "Automatic failover (agents in each state)"
      queries:
        "[[state]]": >-
          sum by (state) (failover_state{part_of="holdfast"}) > 0 or on () label_replace(vector(0), "state", "no
          agents", "", "")
    - title: "Standby replication lag (threshold at the RPO)"
      unit: s
      limit: region_rpo_seconds
      queries:
        "[[region]] [[node]]": max by (region, node) (region_replication_lag_seconds{part_of="holdfast"})
    - title: "Convergence after promotion (1 = complete)"
      queries:
        "[[region]]": min by (region) (region_settled{part_of="holdfast"})
    - title: "Drill RTO and RPO"
      unit: s
      queries:
        "RTO of [[runbook]]": max by (runbook) (holdfast_drill_rto_seconds{part_of="holdfast"})
        "RPO of [[runbook]]": >-
          max by (runbook) (holdfast_drill_loss_window_seconds{part_of="holdfast"} or
          holdfast_drill_rpo_seconds{part_of="holdfast"})
    - title: "Time since last drill, backup and restore test"
      unit: s
      queries:
        "drill of [[runbook]]": >-
          time() - max by (runbook) (holdfast_drill_last_success_timestamp_seconds{part_of="holdfast"})
        "backup of [[instance]] [[node]]": >-
          time() - max by (instance, node) (holdfast_backup_last_success_timestamp_seconds{part_of="holdfast"})
        "restore of [[host]] [[node]]": >-
          time() - max by (host, node)
          (holdfast_backup_verified_restore_last_success_timestamp_seconds{part_of="holdfast"})

- name: hosts
  title: Hosts
  panels:
    - title: "CPU usage"
      unit: ratio
      queries:
        "[[instance]]": 1 - avg by (instance) (rate(node_cpu_seconds_total{part_of="holdfast", mode="idle"}[1m]))
    - title: "Memory usage"
      unit: ratio
      queries:
        "[[instance]]": >-
          1 - node_memory_MemAvailable_bytes{part_of="holdfast"} / node_memory_MemTotal_bytes{part_of="holdfast"}
    - title: "Free disk space (threshold 15%)"
      unit: ratio
      limit: 0.15
      queries:
        "[[instance]] [[mountpoint]]": instance_mountpoint:disk_free:ratio
    - title: "I/O wait"
      unit: ratio
      queries:
        "[[instance]]": avg by (instance) (rate(node_cpu_seconds_total{part_of="holdfast", mode="iowait"}[1m]))
    - title: "Network traffic sent"
      unit: B/s
      queries:
        "[[instance]]": >-
          sum by (instance) (rate(node_network_transmit_bytes_total{part_of="holdfast",
          device!~"lo|veth.*|br-.*|docker.*"}[1m]))
    - title: "Time until certificate expiry"
      unit: s
      queries:
        "[[instance]] [[port]] [[certificate]]": >-
          min by (instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time()
    - title: "Scrape targets down"
      queries:
        "[[instance]] [[job]]": count by (instance, job) (up{part_of="holdfast"} == 0) or vector(0)
