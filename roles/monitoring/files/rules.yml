# Holdfast's alerts. This file is the only definition of an alert's severity, impact (`notice`) and first command (`first`).
# After changing one, run `python cli/holdfast_cli/dev/alert_pages.py`, which updates docs/alerts and `holdfast health`.
# templates/rules.yml.j2 adapts holdfast-deploy commands to the deployment and makes runbook_url absolute. Keep each command in a
# double-quoted string, with no line break before `-i INVENTORY`. Inventory values (setting:...) come from settings.yml, which the role writes.
# Labels: region, zone, instance (the host name, in every job), container (an app instance), node (db_g1, ...).
# Every selector of a scraped metric needs part_of="holdfast", because a shared Prometheus has other targets too.
# Scrape interval: 5 s for the jobs service and edge, 15 s for the others.
groups:
  - name: recorded
    rules:
      # 1 for the active region, where a majority of nodes may vote. This ignores reachability: node_voting stays 1 for a dead node.
      - record: region:serving:bool
        expr: |
          sum by (region) (max by (region, node) (node_voting{part_of="holdfast", job="service"}))
          > bool on (region)
          count by (region) (max by (region, node) (node_voting{part_of="holdfast", job="service"})) / 2
      - record: region:hosts_up:sum
        expr: sum by (region) (up{part_of="holdfast", job="host", region!=""})
      # Alert annotations use the next two rules to name a region in a command. This one gives the standby, up or down, while exactly one region serves.
      - record: region:standby:info
        expr: group by (region) (region:hosts_up:sum unless on (region) region:serving:bool == 1) and on () sum(region:serving:bool) == 1
      # The regions that could take over: those with a host up, while no region serves.
      - record: region:failover_target:info
        expr: group by (region) (region:hosts_up:sum > 0) unless on () region:serving:bool == 1
      # The number of reachable voting nodes, according to the instance that sees the most.
      - record: region:nodes_usable:max
        expr: |
          max by (region) (sum by (region, instance, container) (
            node_voting{part_of="holdfast", job="service"} * (circuit_breaker_state{part_of="holdfast", job="service"} == bool 0)
          ))
      - record: region:nodes:count
        expr: count by (region) (count by (region, node) (node_voting{part_of="holdfast", job="service"}))
      # The inventory's hosts and nodes, up or down. Used to exclude zones that have been removed.
      - record: host_node:watched:count
        expr: count by (host, node) (label_replace(up{part_of="holdfast", job=~"host|redis"}, "host", "$1", "instance", "(.+)"))
      - record: region_node:breaker_open:bool
        expr: max by (region, node) (circuit_breaker_state{part_of="holdfast", job="service"}) > bool 0
      - record: region_mode:requests:rate30s
        expr: sum by (region, mode) (rate(app_requests_total{part_of="holdfast", job="service"}[30s]))
      # Excludes client errors, and `fenced`, which is the normal response of a fenced region.
      - record: region_mode:errors:rate30s
        expr: |
          sum by (region, mode) (
            rate(app_requests_total{part_of="holdfast", job="service", status=~"no_quorum|outcome_unknown|unavailable|internal"}[30s])
          )

  # Symptoms that clients notice.
  - name: guide
    rules:
      # Half-open counts as open. Otherwise the trial call every two seconds would reset `for`.
      - alert: CircuitBreakerOpen
        expr: max by (region, node) (last_over_time(circuit_breaker_state{part_of="holdfast", job="service"}[15s])) > 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The circuit breaker for {{ $labels.node }} in {{ $labels.region }} has been open for a minute."
          notice: "Minor. The other nodes are serving. With three nodes, one more failure loses quorum and stops CP mode."
          first: "holdfast health"
          runbook_url: docs/alerts/CircuitBreakerOpen.md
      # Active region only: the standby serves no reads, and its staleness may grow indefinitely.
      - alert: HighStaleness
        expr: |
          max by (region, zone, node) (last_over_time(data_staleness_ms{part_of="holdfast", job="service"}[15s])) / 1000
          > on () group_left () (setting:max_staleness_ms / 1000)
          and on (region) region:serving:bool == 1
        for: 30s
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "AP replication from {{ $labels.node }} to zone {{ $labels.zone }} lags by {{ $value | humanizeDuration }}."
          notice: "AP reads in that zone return `stale: true` and may miss the other node's most recent writes."
          first: "docker logs --tail 50 app_replicate"
          runbook_url: docs/alerts/HighStaleness.md
      - alert: HighErrorRate
        expr: |
          region_mode:errors:rate30s / region_mode:requests:rate30s > 0.05
          and region_mode:requests:rate30s > 0.3
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $value | humanizePercentage }} of {{ $labels.mode }} requests in {{ $labels.region }} are failing."
          notice: "More than 5% of requests fail with server errors."
          first: "holdfast health"
          runbook_url: docs/alerts/HighErrorRate.md
      # Needs about 100 requests a minute. Below that, p99 is just the slowest request.
      - alert: SlowRequests
        expr: |
          histogram_quantile(0.99, sum by (region, mode, operation, le) (
            rate(app_request_latency_seconds_bucket{part_of="holdfast", job="service"}[1m])
          )) > on () group_left () setting:latency_seconds
          and sum by (region, mode, operation) (rate(app_request_latency_seconds_count{part_of="holdfast", job="service"}[1m])) > 1.6
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "p99 latency of {{ $labels.mode }} {{ $labels.operation }} requests in {{ $labels.region }} is {{ $value | humanizeDuration }}."
          notice: "At least 1% of requests exceed the latency threshold: 500 ms, or more between distant sites."
          first: "holdfast-deploy run find_slow -i INVENTORY -e '{reason: SlowRequests fires}'"
          runbook_url: docs/alerts/SlowRequests.md
      # The window is shorter than `for`, so that one short restart, which stays in the window for 20 s, cannot fire.
      - alert: ConnectionFailures
        expr: |
          sum by (region, node) (rate(db_connection_failures_total{part_of="holdfast", job="service"}[20s]))
          / sum by (region, node) (rate(db_connection_attempts_total{part_of="holdfast", job="service"}[20s])) > 0.1
        for: 30s
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value | humanizePercentage }} of connection attempts to {{ $labels.node }} in {{ $labels.region }} are failing."
          notice: "Higher latency for requests that try this node."
          first: "holdfast health"
          runbook_url: docs/alerts/ConnectionFailures.md

  - name: service
    rules:
      - alert: ServiceDown
        expr: max by (mode) (probe_success{part_of="holdfast", job="edge_probe"}) == 0
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "The {{ $labels.mode }} health check from {{ $externalLabels.monitor }} fails on every edge in every region."
          notice: "Outage of that mode in all regions."
          first: "holdfast health"
          runbook_url: docs/alerts/ServiceDown.md
      - alert: ErrorBudgetBurns
        expr: |
          (
            avg_over_time(region_mode:errors:rate30s[6h]) / avg_over_time(region_mode:requests:rate30s[6h]) > 0.006
            and avg_over_time(region_mode:errors:rate30s[30m]) / avg_over_time(region_mode:requests:rate30s[30m]) > 0.006
          ) and avg_over_time(region_mode:requests:rate30s[6h]) > 0.05
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value | humanizePercentage }} of {{ $labels.mode }} requests failed in the last 6 hours: over 6 times the error budget of a 99.9% SLO."
          notice: "A low but sustained error rate. It uses up a month's error budget within five days."
          first: "docker logs --since 30m app_cp_1 | grep -v '\"stream\":\"audit\"' | tail -50"
          runbook_url: docs/alerts/ErrorBudgetBurns.md
      - alert: BreakerFlaps
        expr: changes(region_node:breaker_open:bool[15m]) >= 6
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The circuit breaker for {{ $labels.node }} in {{ $labels.region }} is flapping: it opened and closed at least 3 times in 15 minutes."
          notice: "Intermittent latency for requests that use this node."
          first: "docker logs --since 15m app_cp_1 | grep BREAKER_CHANGE"
          runbook_url: docs/alerts/BreakerFlaps.md
      # A worker rejects requests once 1 MiB of its log output is waiting.
      - alert: LogBlocked
        expr: max by (region, zone, instance, container) (log_bytes_waiting{part_of="holdfast", job="service"}) >= 1048576
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.container }} on {{ $labels.instance }} is rejecting requests because its log output is blocked."
          notice: "That app instance returns 503 `unavailable`, because it cannot write the audit log."
          first: "systemctl status docker; df -h /var/lib/docker"
          runbook_url: docs/alerts/LogBlocked.md
      # Compares each host and each instance with the host whose tokens changed last. Older images export no digest.
      # Until it fires, a change on any host restarts the wait, so that a rollout from host to host does not page.
      - alert: TokensOutdated
        expr: |
          group by (region, zone, instance) (
            (holdfast_tokens_changed_timestamp_seconds{part_of="holdfast"} or holdfast_tokens_info{part_of="holdfast"})
            unless on (digest) topk(1, holdfast_tokens_changed_timestamp_seconds{part_of="holdfast"})
          )
          and on () holdfast_tokens_changed_timestamp_seconds{part_of="holdfast"}
          unless on () (
            max(holdfast_tokens_changed_timestamp_seconds{part_of="holdfast"})
            > max(max_over_time(holdfast_tokens_changed_timestamp_seconds{part_of="holdfast"}[10m] offset 1m))
            unless on () ALERTS{part_of="holdfast", alertname="TokensOutdated", alertstate="firing"}
          )
        for: 5m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} does not use the client tokens that were deployed last."
          notice: "That host may accept revoked tokens and reject new ones."
          first: "holdfast-deploy tokens -i INVENTORY --check"
          runbook_url: docs/alerts/TokensOutdated.md
      - alert: ClientsUseClosedRegion
        expr: sum by (region, mode) (rate(app_requests_total{part_of="holdfast", job="service", status="fenced"}[5m])) > 0.3
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Clients still send {{ $value | humanize }} {{ $labels.mode }} requests per second to {{ $labels.region }}, which is fenced."
          notice: "Those clients get 503 `fenced`."
          first: "dig @<name server> {{ $labels.mode }}.<domain>"
          runbook_url: docs/alerts/ClientsUseClosedRegion.md

  - name: nodes
    rules:
      - alert: QuorumLost
        expr: |
          region:nodes_usable:max <= on (region) region:nodes:count / 2
          and on (region) region:serving:bool == 1
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.region }} has lost quorum (usable nodes: {{ $value }})."
          notice: "All CP requests fail with `no_quorum`. AP mode keeps serving."
          first: "holdfast health"
          runbook_url: docs/alerts/QuorumLost.md
      # Exactly a majority is left. Only a warning, because the service still works; etcd withdrew a similar paging alert.
      - alert: QuorumAtRisk
        expr: |
          region:nodes_usable:max == on (region) floor(region:nodes:count / 2) + 1
          and on (region) region:serving:bool == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.region }} has only just enough nodes for a quorum (usable nodes: {{ $value }})."
          notice: "None yet. One more node failure loses quorum and stops CP mode."
          first: "holdfast health"
          runbook_url: docs/alerts/QuorumAtRisk.md
      # Fires early, because it inhibits the node's other alerts. redis_up is also 0 if the exporter's password is rejected. A hung node
      # makes the scrape itself fail; the service's circuit breaker then confirms that the node is at fault.
      - alert: NodeDown
        expr: |
          max by (region, zone, instance, node) (redis_up{part_of="holdfast", job="redis"}) == 0
          or (
            max by (region, zone, instance, node) (up{part_of="holdfast", job="redis"}) == 0
            and on (region, node) region_node:breaker_open:bool == 1
            unless on (instance) up{part_of="holdfast", job="host"} == 0
          )
        for: 30s
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Redis node {{ $labels.node }} on {{ $labels.instance }} is down."
          notice: "Minor. The other nodes are serving."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeDown.md
      # Fires even if the host is down: it omits the label `instance`, so HostDown cannot inhibit it.
      - alert: NodeDownForADay
        expr: |
          group by (region, zone, host, node) (label_replace(
            up{part_of="holdfast", job="redis"} and up{part_of="holdfast", job="redis"} offset 1d
            unless on (region, node) max_over_time(redis_up{part_of="holdfast", job="redis"}[1d]) == 1,
            "host", "$1", "instance", "(.+)"
          ))
        for: 5m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Redis node {{ $labels.node }} on {{ $labels.host }} has been down for a day."
          notice: "Redundancy is reduced. In the active region, tombstones are not collected, so memory use grows on the other nodes."
          first: "holdfast-deploy health -i INVENTORY"
          runbook_url: docs/alerts/NodeDownForADay.md
      - alert: NodeNotVoting
        expr: |
          max by (region, node) (node_voting{part_of="holdfast", job="service"}) == 0
          and on (region) region:serving:bool == 1
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.region }} is excluded from the quorum: its data is lost or cannot be trusted."
          notice: "None, as long as the other nodes form a quorum."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeNotVoting.md
      - alert: NodeDamaged
        expr: |
          max by (region, node) (node_damaged{part_of="holdfast", job="service"}) == 1
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Data corruption: {{ $labels.node }} in {{ $labels.region }} held old or altered data."
          notice: "None in CP mode while the other nodes are intact. The node's AP data and its backups may be wrong."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeDamaged.md
      - alert: NodeNotVerified
        expr: |
          time() - max by (region, node) (node_verified_timestamp_seconds{part_of="holdfast", job="service"}) > 86400
          and on (region, node) max by (region, node) (node_voting{part_of="holdfast", job="service"}) == 1
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.region }} has not been verified since it started, or for a day."
          notice: "None yet. The node votes with data that nothing has checked."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeNotVerified.md
      - alert: NodeMemoryNearlyFull
        expr: |
          max by (region, zone, instance, node) (
            redis_memory_used_bytes{part_of="holdfast", job="redis"} / (redis_memory_max_bytes{part_of="holdfast", job="redis"} > 0)
          ) > 0.85
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} is using {{ $value | humanizePercentage }} of its memory limit."
          notice: "None below the memory limit. At the limit, the node rejects writes."
          first: "docker exec {{ $labels.node }} redis-cli info memory"
          runbook_url: docs/alerts/NodeMemoryNearlyFull.md
      - alert: NodeMemoryCritical
        expr: |
          max by (region, zone, instance, node) (
            redis_memory_used_bytes{part_of="holdfast", job="redis"} / (redis_memory_max_bytes{part_of="holdfast", job="redis"} > 0)
          ) >= 0.95
        for: 5m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} is using {{ $value | humanizePercentage }} of its memory limit."
          notice: "Writes are about to fail. All nodes hold the same data, so they fill up together, and a full standby blocks a failover."
          first: "docker exec {{ $labels.node }} redis-cli info memory"
          runbook_url: docs/alerts/NodeMemoryCritical.md
      - alert: NodeDiskWriteFailed
        expr: |
          min by (region, zone, instance, node) (redis_aof_last_write_status{part_of="holdfast", job="redis"}) == 0
          or min by (region, zone, instance, node) (redis_aof_last_bgrewrite_status{part_of="holdfast", job="redis"}) == 0
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} failed to write its append-only file (AOF)."
          notice: "The node cannot rewrite its append-only file, which keeps growing. It stops accepting writes once an append fails too."
          first: "df -h /srv/holdfast; docker logs --tail 50 {{ $labels.node }}"
          runbook_url: docs/alerts/NodeDiskWriteFailed.md
      # increase() misses a counter that rose before its first scrape, so the second half of the expression catches new series. That half ignores the label
      # part_of, which series from before an upgrade lack; otherwise an old count would fire again.
      - alert: TwoValuesOneVersion
        expr: |
          sum by (region, zone, node) (increase(ap_two_values_total{part_of="holdfast", job="service"}[1h])) > 0
          or sum by (region, zone, node) (
            ap_two_values_total{part_of="holdfast", job="service"} unless ignoring (part_of) ap_two_values_total{job="service"} offset 1h
          ) > 0
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Data corruption: zone {{ $labels.zone }} and {{ $labels.node }} held different values for the same version of a key."
          notice: "A key may have the wrong value: two nodes disagreed about one write, and one of the values replaced the other."
          first: "docker logs --since 2h app_replicate | grep TWO_VALUES_ONE_VERSION"
          runbook_url: docs/alerts/TwoValuesOneVersion.md
      - alert: EntriesOfTheFuture
        expr: max by (region, zone) (ap_parked_entries{part_of="holdfast", job="service"}) > 0
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value }} replicated AP writes are parked in zone {{ $labels.zone }} because their timestamps are in the future (clock skew)."
          notice: "One node's AP writes are not visible in the other zones."
          first: "holdfast parked list"
          runbook_url: docs/alerts/EntriesOfTheFuture.md
      - alert: NodeClockWrong
        expr: min by (region, node) (node_clock_good{part_of="holdfast", job="service"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Clock skew on the host of {{ $labels.node }} in {{ $labels.region }}: AP writes bypass this node."
          notice: "None. The zone's AP writes go to the next zone's node."
          first: "chronyc tracking"
          runbook_url: docs/alerts/NodeClockWrong.md

  - name: regions
    rules:
      - alert: NoRegionServes
        expr: max(region:serving:bool) == 0
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No region is active: each one is a standby, is fenced, or is unconfirmed after a restart."
          notice: "Total outage."
          first: "holdfast health"
          runbook_url: docs/alerts/NoRegionServes.md
      - alert: TwoRegionsServe
        expr: count(region:serving:bool == 1 unless on (region) max by (region) (failover_lease_seconds{part_of="holdfast"}) == 0) > 1
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Split brain: both regions are accepting writes."
          notice: "Clients see only the writes made in their own region. The diverged data must be merged manually."
          first: "holdfast health"
          runbook_url: docs/alerts/TwoRegionsServe.md
      # Each region saw the other one serve, and at the same epoch.
      - alert: TwoRegionsAtOneEpoch
        expr: count_values("epoch", max by (region) (region_peer_epoch{part_of="holdfast", job="service"}) > 0) > 1
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Split brain: both regions were active at epoch {{ $labels.epoch }} and have fenced themselves. Choose whose data to keep."
          notice: "Total outage. Both regions stay fenced so that their data diverges no further."
          first: "holdfast health"
          runbook_url: docs/alerts/TwoRegionsAtOneEpoch.md
      - alert: RegionNotSettled
        expr: min by (region) (region_settled{part_of="holdfast", job="service"}) == 0
        for: 30m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The nodes of {{ $labels.region }} have not converged 30 minutes after its promotion."
          notice: "Reads of keys not written since the promotion need every node, and fail while one is down."
          first: "docker logs app_replicate | grep SETTLE | tail -20"
          runbook_url: docs/alerts/RegionNotSettled.md
      - alert: StandbyBehind
        expr: |
          max by (region, node) (region_replication_lag_seconds{part_of="holdfast", job="service"})
          > on () group_left () setting:region_rpo_seconds / 5
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Replica {{ $labels.node }} in {{ $labels.region }} lags by {{ $value | humanizeDuration }}."
          notice: "None now. A failover would lose the unreplicated writes."
          first: "holdfast health"
          runbook_url: docs/alerts/StandbyBehind.md
      # After a failover there is no standby until dr_follow.yml has run.
      - alert: NoStandby
        expr: |
          (count(count by (region) (region_replication_link_up{part_of="holdfast", job="service"} == 1)) or vector(0)) < 1
          and on () setting:regions > 1
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No standby region is replicating from the active region."
          notice: "None now. If the active region is lost, its data can be recovered only from backups."
          first: "{{ with query `region:standby:info` -}}
            holdfast-deploy run dr_follow -i INVENTORY --check -e to={{ . | first | label `region` }} -e '{reason: NoStandby fires}'
            {{- else }}holdfast health{{ end }}"
          runbook_url: docs/alerts/NoStandby.md
      - alert: FailedOver
        expr: max(failover_state{part_of="holdfast", state="failed_over"}) == 1
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "The standby region has taken over automatically."
          notice: "Requests failed for about half a minute, and the old region's last writes may be missing. There is no standby."
          first: "holdfast region auto"
          runbook_url: docs/alerts/FailedOver.md
      - alert: FailoverRefused
        expr: max(failover_state{part_of="holdfast", state="refused"}) == 1
        for: 10s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "The active region is lost, and the standby refuses to take over automatically."
          notice: "Total outage until an operator decides."
          first: "holdfast region auto"
          runbook_url: docs/alerts/FailoverRefused.md
      - alert: LeaseExpired
        expr: max by (region) (failover_lease_seconds{part_of="holdfast"}) == 0 and on (region) region:serving:bool == 1
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No instance in {{ $labels.region }} has a lease: it reaches neither the witness nor the standby."
          notice: "That region refuses all requests."
          first: "holdfast region auto"
          runbook_url: docs/alerts/LeaseExpired.md
      - alert: FailoverNotArmed
        expr: min(failover_state{part_of="holdfast", state="armed"}) == 0
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Automatic failover has not been armed for an hour."
          notice: "None now. Losing the active region would need an operator."
          first: "holdfast region auto"
          runbook_url: docs/alerts/FailoverNotArmed.md
      # In a deployment without a standby, a zone drill satisfies this alert, and the first one is due 92 days after deploying.
      - alert: DrillOverdue
        expr: |
          (
            time() - max(last_over_time(holdfast_drill_last_success_timestamp_seconds{part_of="holdfast", runbook="dr_failover"}[1d])) > 92 * 86400
            or absent_over_time(holdfast_drill_last_success_timestamp_seconds{part_of="holdfast", runbook="dr_failover"}[1d])
          ) and on () setting:regions > 1
          or time() - (
            max(last_over_time(holdfast_drill_last_success_timestamp_seconds{part_of="holdfast", runbook="zone_drill"}[1d]))
            or min(holdfast_upkeep_expected_since_timestamp_seconds{part_of="holdfast"})
          ) > 92 * 86400 and on () setting:regions == 1 and on () region:nodes:count >= 3
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No failover drill has passed in the last 92 days."
          notice: "None. Failover is no longer verified."
          # The suggested command omits drill=true, which is refused unless the inventory allows drills.
          first: "{{ with query `region:standby:info` -}}
            holdfast-deploy run dr_failover -i INVENTORY --check -e to={{ . | first | label `region` }} -e '{reason: DrillOverdue fires}'
            {{- else }}{{ with query `up{part_of='holdfast', job='redis'} and on () setting:regions == 1` -}}
            holdfast-deploy run zone_drill -i INVENTORY --check -e drill_zone={{ . | first | label `zone` }} -e '{reason: DrillOverdue fires}'
            {{- else }}holdfast health{{ end }}{{ end }}"
          runbook_url: docs/alerts/DrillOverdue.md

  - name: edges
    rules:
      - alert: EdgeDown
        expr: max by (region, zone, instance) (probe_http_status_code{part_of="holdfast", job="edge_probe"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The edge (load balancer) of zone {{ $labels.zone }} is down."
          notice: "Requests to this zone's address fail. Holdfast's name servers drop it within seconds; `rfc2136` and your own DNS do not."
          first: "docker ps -a --filter name=edge; docker logs --tail 50 edge"
          runbook_url: docs/alerts/EdgeDown.md
      - alert: ZoneNotReady
        expr: |
          max by (region, zone, instance, proxy) (haproxy_backend_active_servers{part_of="holdfast", job="edge", proxy=~"cp_zone|ap_zone"}) == 0
          and on (region) region:serving:bool == 1
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No app instance of backend {{ $labels.proxy }} in zone {{ $labels.zone }} is ready."
          notice: "A few milliseconds of extra latency: other zones serve this zone's requests."
          first: "docker ps -a --filter name=app_"
          runbook_url: docs/alerts/ZoneNotReady.md
      - alert: ZoneSlow
        # The range bridges the gaps between repeated handovers.
        expr: |
          max by (region, zone, instance, proxy) (
            max_over_time(haproxy_backend_active_servers{part_of="holdfast", job="edge", proxy=~".p_faster_zones"}[5m])
          ) > 0
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Zone {{ $labels.zone }} is slow, so its edge forwards requests to backend {{ $labels.proxy }}."
          notice: "Faster zones serve this zone's requests, so the region has less spare capacity."
          first: "docker logs --since 1h edge 2>&1 | sed -n /Handover/p"
          runbook_url: docs/alerts/ZoneSlow.md
      - alert: EdgeNearlyFull
        expr: |
          sum by (region, zone, instance) (haproxy_frontend_current_sessions{part_of="holdfast", job="edge", proxy=~"cp|ap"})
          / max by (region, zone, instance) (haproxy_frontend_limit_sessions{part_of="holdfast", job="edge", proxy=~"cp|ap"}) > 0.8
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The edge of zone {{ $labels.zone }} uses {{ $value | humanizePercentage }} of its connections."
          notice: "From 90%, requests may need a new TLS handshake each. At 100%, new connections wait."
          first: "nsenter -n -t $(docker top edge -o pid | tail -1) ss -tn state established"
          runbook_url: docs/alerts/EdgeNearlyFull.md
      - alert: NameServerDown
        expr: max by (instance) (probe_success{part_of="holdfast", job="dns"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The name server on {{ $labels.instance }} is not answering DNS queries for the service."
          notice: "Some DNS lookups take about a second longer, until the resolver tries the other name server."
          first: "systemctl status gdnsd holdfast-dns-watch"
          runbook_url: docs/alerts/NameServerDown.md
      - alert: PublicNamesGone
        expr: max(probe_success{part_of="holdfast", job="dns"}) == 0
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No name server is answering DNS queries for the service."
          notice: "New connections fail as soon as cached DNS records expire, which takes seconds."
          first: "systemctl status gdnsd"
          runbook_url: docs/alerts/PublicNamesGone.md
      # The DNS zone's SOA serial is the region epoch.
      - alert: NameServersDisagree
        expr: max(probe_dns_serial{part_of="holdfast", job="dns"} > 0) != min(probe_dns_serial{part_of="holdfast", job="dns"} > 0)
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The name servers' DNS records point to different regions."
          notice: "Some clients are sent to a fenced region."
          first: "holdfast-deploy names -i INVENTORY --check --diff"
          runbook_url: docs/alerts/NameServersDisagree.md
      # Hosts renew certificates that have fewer than 60 days left. certificate="given" is edge_certificate_file, which Holdfast does not renew. An ACME
      # certificate is renewed halfway through its lifetime, which may be a single day.
      - alert: CertificateEnds
        expr: |
          min by (region, zone, instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time() < 21 * 86400
          unless on (instance, port, certificate)
            probe_ssl_earliest_cert_expiry{part_of="holdfast", certificate="acme"} - time() > on (instance) group_left () max by (instance) (
              holdfast_certificate_public_end_timestamp_seconds{part_of="holdfast"}
              - holdfast_certificate_public_start_timestamp_seconds{part_of="holdfast"}) / 3
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: &expiry_summary "The certificate {{ if $labels.certificate }}for clients ({{ $labels.certificate }}) {{ end }}on port {{ $labels.port }}
            of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          notice: &expiry_notice "None until the certificate expires. Then all TLS connections to that port fail."
          first: "{{ if not $labels.certificate -}}
            holdfast-deploy run rotate_certificates -i INVENTORY --check -e renew=leaves -e '{reason: a certificate expires}'
            {{- else if eq $labels.certificate `acme` -}}
            after logging in to the first name server: journalctl -u holdfast-acme -n 50
            {{- else -}}
            after replacing edge_certificate_file with a renewed certificate: holdfast-deploy zones -i INVENTORY --check --tags edge
            {{- end }}"
          runbook_url: docs/alerts/CertificateEnds.md
      - alert: CertificateEndsThisWeek
        expr: |
          min by (region, zone, instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time() < 7 * 86400
          unless on (instance, port, certificate)
            probe_ssl_earliest_cert_expiry{part_of="holdfast", certificate="acme"} - time() > on (instance) group_left () max by (instance) (
              holdfast_certificate_public_end_timestamp_seconds{part_of="holdfast"}
              - holdfast_certificate_public_start_timestamp_seconds{part_of="holdfast"}) / 6
        for: 10m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: *expiry_summary
          notice: *expiry_notice
          first: "{{ if not $labels.certificate -}}
            holdfast-deploy run rotate_certificates -i INVENTORY -e renew=leaves -e '{reason: a certificate expires}'
            {{- else if eq $labels.certificate `acme` -}}
            after logging in to the first name server: journalctl -u holdfast-acme -n 50
            {{- else -}}
            after replacing edge_certificate_file with a renewed certificate: holdfast-deploy zones -i INVENTORY --tags edge
            {{- end }}"
          runbook_url: docs/alerts/CertificateEnds.md
      # Hosts check for new certificates every five minutes.
      - alert: CertificateRenewalFails
        expr: |
          max by (region, zone, instance, reason) (
            holdfast_certificate_problem{part_of="holdfast"}
            or label_replace(abs(time() - holdfast_certificate_check_timestamp_seconds{part_of="holdfast"}) > 3600, "reason", "stalled", "", ""))
        for: 30m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} has trouble renewing its certificates:
            {{ if eq $labels.reason `mismatch` }}a distributor has none for its key, names and CA
            {{- else if eq $labels.reason `unreachable` }}no distributor answers
            {{- else if eq $labels.reason `clock` }}its clock or a distributor's is wrong
            {{- else if eq $labels.reason `reload` }}a service did not load the new one
            {{- else if eq $labels.reason `public` }}it has been offered no usable certificate from the ACME server
            {{- else }}its timer has stopped, or its clock is wrong{{ end }}."
          notice: "None until the host's certificates expire. An edge that has no public certificate yet serves only clients with the private CA."
          first: "journalctl -u holdfast-certificates-renew -n 20"
          runbook_url: docs/alerts/CertificateRenewalFails.md
      # The time window keeps the alert firing during a retry, when the unit is briefly not in the failed state.
      - alert: AcmeOrderFails
        expr: |
          max by (region, zone, instance) (
            max_over_time(node_systemd_unit_state{part_of="holdfast", job="host", name="holdfast-acme.service", state="failed"}[5m])) == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The ACME server refused the edges' certificate to {{ $labels.instance }}, or could not be reached."
          notice: "Clients without the private CA cannot connect if the edges have no public certificate yet. Otherwise none until it expires."
          first: "journalctl -u holdfast-acme -n 50"
          runbook_url: docs/alerts/AcmeOrderFails.md
      # This alert and the next fire 13 months ahead, so that a deployment where neither fires can be left alone for a year. Certificates that are signed in
      # advance never outlast the CA.
      - alert: CertificateSupplyLow
        expr: |
          min(holdfast_certificate_supply_end_timestamp_seconds{part_of="holdfast"}
            < holdfast_certificate_ca_end_timestamp_seconds{part_of="holdfast"}) - time() < 395 * 86400
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The certificates that were signed in advance run out in {{ $value | humanizeDuration }}."
          notice: "None until they run out. Then all TLS connections fail."
          first: "holdfast-deploy site -i INVENTORY --check"
          runbook_url: docs/alerts/CertificateSupplyLow.md
      - alert: CertificateAuthorityEnds
        expr: min(holdfast_certificate_ca_end_timestamp_seconds{part_of="holdfast"}) - time() < 395 * 86400
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The private CA expires in {{ $value | humanizeDuration }}."
          notice: "None until the CA expires. Then all TLS connections fail."
          first: "holdfast-deploy run rotate_certificates -i INVENTORY --check -e renew=ca -e stage=accept -e '{reason: the CA expires}'"
          runbook_url: docs/alerts/CertificateAuthorityEnds.md

  - name: hosts
    rules:
      # Must fire sooner than the alerts that it inhibits.
      - alert: RegionUnseen
        expr: sum by (region) (up{part_of="holdfast", job="host", region!=""}) == 0
        for: 20s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No host in {{ $labels.region }} is reachable from {{ $externalLabels.monitor }}: a region outage or a network partition.
            {{- if query (printf `region:standby:info{region='%s'}` $labels.region) }} The other region is active, without a standby: do not fail over.
            When {{ $labels.region }} is back, run runbooks/dr_follow.yml unless replication resumes by itself.{{ end }}"
          notice: "{{ if not (query (printf `region:standby:info{region='%s'}` $labels.region)) -}}
            Outage, if this was the active region and clients cannot reach it either.
            {{- else }}None while the other region is active.{{ end }}"
          first: "{{ with query (printf `region:failover_target:info{region!='%s'}` $labels.region) -}}
            holdfast-deploy run dr_failover -i INVENTORY --check -e to={{ . | first | label `region` }} -e '{reason: RegionUnseen fires}'
            {{- else }}holdfast-deploy health -i INVENTORY{{ end }}"
          runbook_url: docs/alerts/RegionUnseen.md
      - alert: HostDown
        expr: up{part_of="holdfast", job="host"} == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Host {{ $labels.instance }} is unreachable."
          notice: "Minor. The other zones are serving."
          first: "ssh {{ $labels.instance }} uptime"
          runbook_url: docs/alerts/HostDown.md
      - alert: TargetDown
        expr: count by (region, zone, instance, job) (up{part_of="holdfast", job!="host"} == 0) > 0
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value }} scrape targets of job {{ $labels.job }} on {{ $labels.instance }} are down."
          notice: "None for clients. Alerts that depend on these metrics cannot fire."
          first: "docker ps -a; systemctl --failed"
          runbook_url: docs/alerts/TargetDown.md
      - alert: UnitFailed
        expr: |
          max by (region, zone, instance, name) (node_systemd_unit_state{part_of="holdfast", job="host", state="failed", name!="holdfast-acme.service"}) == 1
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The systemd unit {{ $labels.name }} on {{ $labels.instance }} has failed."
          notice: "Depends on the unit."
          first: "journalctl -u {{ $labels.name }} -n 50"
          runbook_url: docs/alerts/UnitFailed.md
      # The hosts inspect themselves every three minutes, so these fire after the second inspection that finds a difference.
      - alert: HostDrift
        expr: |
          max by (region, zone, instance, differences) (holdfast_host_differences{part_of="holdfast", level="warning"})
          or on (instance) label_replace(
            time() - max by (region, zone, instance) (holdfast_host_inspection_timestamp_seconds{part_of="holdfast"}) > 330,
            "differences", "Its inspection no longer runs.", "", ""
          )
        for: 4m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} differs from what was deployed. {{ $labels.differences }}"
          notice: "Depends on the difference. The host may not serve, now or after its next boot."
          first: "/usr/local/lib/holdfast/holdfast-inspect"
          runbook_url: docs/alerts/HostDrift.md
      - alert: HostDriftCritical
        expr: max by (region, zone, instance, differences) (holdfast_host_differences{part_of="holdfast", level="critical"})
        for: 4m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} differs from what was deployed. {{ $labels.differences }}"
          notice: "Acknowledged writes can be lost, or the host or its data is unprotected."
          first: "/usr/local/lib/holdfast/holdfast-inspect"
          runbook_url: docs/alerts/HostDriftCritical.md
      # A job without targets has no `up` series that could be 0. Expect Alertmanager only where Holdfast also runs Prometheus.
      - alert: JobMissing
        expr: |
          absent(up{part_of="holdfast", job="host"}) or absent(up{part_of="holdfast", job="service"}) or absent(up{part_of="holdfast", job="redis"})
          or absent(up{part_of="holdfast", job="edge"}) or absent(up{part_of="holdfast", job="edge_probe"})
          or (absent(up{part_of="holdfast", job="alertmanager"}) and on () up{part_of="holdfast", job="prometheus"})
          or (absent(up{part_of="holdfast", job="dns"}) unless on () setting:name_servers == 0)
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Prometheus has no scrape targets for job {{ $labels.job }}."
          notice: "None for clients. No alert that depends on this job can fire."
          first: "holdfast-deploy monitoring -i INVENTORY --check --diff"
          runbook_url: docs/alerts/JobMissing.md
      - alert: HostClockNotKept
        expr: |
          min_over_time(node_timex_sync_status{part_of="holdfast", job="host"}[5m]) == 0
          and on () setting:hosts_keep_time == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The clock of {{ $labels.instance }} is not synchronized (NTP)."
          notice: "None yet. AP writes are ordered by timestamp, and clock drift leads to `NodeClockWrong`."
          first: "chronyc sources"
          runbook_url: docs/alerts/HostClockNotKept.md

  - name: space
    rules:
      - record: instance_mountpoint:disk_free:ratio
        expr: |
          min by (region, zone, instance, mountpoint) (node_filesystem_avail_bytes{part_of="holdfast", job="host", fstype!~"tmpfs|ramfs|overlay"})
          / min by (region, zone, instance, mountpoint) (node_filesystem_size_bytes{part_of="holdfast", job="host", fstype!~"tmpfs|ramfs|overlay"})
      # AOF rewrites make free space a sawtooth, which misleads a linear fit. Instead, extrapolate the minimums of two three-hour windows
      # twelve hours ahead. The last line requires six hours of history.
      - alert: DiskFills
        expr: |
          instance_mountpoint:disk_free:ratio < 0.3
          and 5 * min_over_time(instance_mountpoint:disk_free:ratio[3h])
              - 4 * min_over_time(instance_mountpoint:disk_free:ratio[3h] offset 3h) < 0
          and instance_mountpoint:disk_free:ratio offset 6h
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free and will be full within 12 hours at this
            rate."
          notice: "None yet. A full disk stops the node that uses it."
          first: "holdfast-deploy leftovers -i INVENTORY"
          runbook_url: docs/alerts/DiskFills.md
      # Below 10 % backups are no longer made; a full disk stops the node.
      - alert: DiskNearlyFull
        expr: instance_mountpoint:disk_free:ratio < 0.15 and on (mountpoint) setting:essential_mountpoint
        for: 5m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} has only {{ $value | humanizePercentage }} free."
          notice: "None yet. Backups stop below 10% free space, and a full disk stops the node."
          first: "holdfast-deploy leftovers -i INVENTORY"
          runbook_url: docs/alerts/DiskNearlyFull.md
      - alert: OtherDiskNearlyFull
        expr: instance_mountpoint:disk_free:ratio < 0.15 unless on (mountpoint) setting:essential_mountpoint
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} has only {{ $value | humanizePercentage }} free."
          notice: "None. This file system holds no data directory, logs or Docker storage."
          first: "ssh {{ $labels.instance }} df -h"
          runbook_url: docs/alerts/OtherDiskNearlyFull.md

  - name: backups
    rules:
      # last_over_time keeps the alert working for a day if the metrics file disappears.
      - alert: BackupTooOld
        expr: |
          (
            time() - max by (region, zone, instance, node) (last_over_time(holdfast_backup_last_success_timestamp_seconds{part_of="holdfast"}[1d]))
            > on () group_left () 3 * setting:backup_seconds
          ) and on () setting:backup_seconds > 0
          and on (instance, node) up{part_of="holdfast", job="redis"}
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The last backup of {{ $labels.node }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} old."
          notice: "None now. Writes since the last backup cannot be restored."
          first: "journalctl -u holdfast-backup@{{ $labels.node }} -n 50"
          runbook_url: docs/alerts/BackupTooOld.md
      - alert: BackupMissing
        expr: |
          (
            count by (region, zone, instance, node) (up{part_of="holdfast", job="redis"})
            unless on (instance, node) last_over_time(holdfast_backup_last_success_timestamp_seconds{part_of="holdfast"}[1d])
          ) and on () setting:backup_seconds > 0
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} on {{ $labels.instance }} has no backup."
          notice: "None now. This node cannot be restored from a backup."
          first: "systemctl status holdfast-backup@{{ $labels.node }}.timer"
          runbook_url: docs/alerts/BackupMissing.md
      - alert: RestoreNotVerified
        expr: |
          time() - max by (host, node) (last_over_time(holdfast_backup_verified_restore_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 8 * 86400
          and on (host, node) host_node:watched:count
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No restore test of {{ $labels.node }} on {{ $labels.host }} has passed for {{ $value | humanizeDuration }}."
          notice: "None. The backups are no longer known to be restorable."
          first: "after logging in to the operations host: journalctl -u holdfast-restore-drill -n 50"
          runbook_url: docs/alerts/RestoreNotVerified.md
      - alert: BackupsNotTended
        expr: |
          time() - max by (host) (last_over_time(holdfast_backup_retention_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 2 * 86400
          or time() - max by (host) (last_over_time(holdfast_backup_check_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 2 * 86400
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The backup repository of {{ $labels.host }} has not been pruned or checked for two days."
          notice: "None now. The repository keeps growing, and corruption would go undetected."
          first: "journalctl -u holdfast-backup-keep -n 50"
          runbook_url: docs/alerts/BackupsNotTended.md

  - name: updates
    rules:
      # Eight days: the interval of a weekly `holdfast-deploy upkeep`, plus one day.
      - alert: ImageUpdatesPending
        expr: time() - min by (image) (holdfast_image_updates_pending_since_timestamp_seconds{part_of="holdfast"}) > 8 * 86400
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The image {{ $labels.image }} has had pending security updates, or could not be checked, for {{ $value | humanizeDuration }}."
          notice: "None now. Containers run software with known vulnerabilities."
          first: "after logging in to a host with nodes: journalctl -u holdfast-updates --since yesterday | grep sha256"
          runbook_url: docs/alerts/ImageUpdatesPending.md
      # 32 days: the interval of a monthly update_hosts run, plus one day.
      - alert: RebootPending
        expr: time() - min by (region, zone, instance) (holdfast_reboot_pending_since_timestamp_seconds{part_of="holdfast"}) > 32 * 86400
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} has needed a reboot for {{ $value | humanizeDuration }}."
          notice: "None now. Updates to the kernel or to libraries are installed, but not in use."
          first: "holdfast-deploy run update_hosts -i INVENTORY --check -e '{reason: RebootPending fires}'"
          runbook_url: docs/alerts/RebootPending.md
      - alert: UpkeepOverdue
        expr: |
          time() - (
            max(holdfast_upkeep_last_success_timestamp_seconds{part_of="holdfast"})
            or min(holdfast_upkeep_expected_since_timestamp_seconds{part_of="holdfast"})
          ) > on () (setting:upkeep_seconds > 0)
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Upkeep has not succeeded for {{ $value | humanizeDuration }}."
          notice: "None now. Images get no security updates, and configuration drift is not corrected."
          first: "after logging in to the machine that runs upkeep: journalctl -u holdfast-upkeep -n 50"
          runbook_url: docs/alerts/UpkeepOverdue.md

  - name: monitoring
    rules:
      # A dead man's switch: always fires, so that an external service can alert when it stops.
      - alert: Watchdog
        expr: vector(1)
        labels: {severity: none, part_of: holdfast}
        annotations:
          summary: "Heartbeat: the alerting pipeline is working."
          notice: "None. This alert always fires, to prove that alerts are delivered."
          first: "amtool alert query alertname=Watchdog"
          # `holdfast health` reads the number of alert receivers from this annotation.
          receivers: "{{ with query `setting:receivers` }}{{ . | first | value }}{{ end }}"
          runbook_url: docs/alerts/Watchdog.md
      - alert: MonitoringBroken
        expr: |
          max_over_time(prometheus_config_last_reload_successful{part_of="holdfast"}[5m]) == 0
          or max_over_time(alertmanager_config_last_reload_successful{part_of="holdfast"}[5m]) == 0
          or sum by (instance, job) (increase(prometheus_rule_evaluation_failures_total{part_of="holdfast"}[15m])) > 0
          or sum by (instance, job) (increase(alertmanager_notifications_failed_total{part_of="holdfast"}[15m])) > 0
          or max by (instance, job) (node_textfile_scrape_error{part_of="holdfast"}) == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} reports a failed configuration reload, rule evaluation, textfile scrape or notification."
          notice: "None for clients. Alerts may be missed."
          first: "journalctl -u 'prometheus*' -n 50"
          runbook_url: docs/alerts/MonitoringBroken.md
      # Counts only the Alertmanagers that run: one that is down is TargetDown or HostDown.
      - alert: AlertmanagerClusterSplit
        expr: |
          max by (instance) (alertmanager_cluster_members{part_of="holdfast"})
          < on () group_left () count(up{part_of="holdfast", job="alertmanager"} == 1)
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The Alertmanager on {{ $labels.instance }} has lost its cluster peer."
          notice: "None for clients. Notifications arrive twice, and a silence applies to one monitor only."
          first: "ssh {{ $labels.instance }} sudo journalctl -u prometheus-alertmanager -n 50"
          runbook_url: docs/alerts/AlertmanagerClusterSplit.md
      - alert: LogsNotArriving
        expr: |
          time() - max by (host) (last_over_time(holdfast_logs_last_line_timestamp_seconds{part_of="holdfast"}[1d])) > 600
          and on (host) host_node:watched:count
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No logs have arrived from {{ $labels.host }} for {{ $value | humanizeDuration }}."
          notice: "None for clients. The host's logs are missing from the central log; it buffers them and sends them later."
          first: "ssh {{ $labels.host }} sudo journalctl -u rsyslog -u holdfast-logs-send -n 20"
          runbook_url: docs/alerts/LogsNotArriving.md
      - alert: LogForwardingFails
        expr: time() - max by (region, zone, instance) (holdfast_logs_forwarded_timestamp_seconds{part_of="holdfast"}) > 300
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Log forwarding from {{ $labels.instance }} to the syslog receiver has stopped or cannot keep up."
          notice: "None for clients. Your log system lacks the host's recent lines; they are sent later, unless log rotation deletes them first."
          first: "ssh {{ $labels.instance }} sudo journalctl -u holdfast-logs-forward -n 20"
          runbook_url: docs/alerts/LogForwardingFails.md
