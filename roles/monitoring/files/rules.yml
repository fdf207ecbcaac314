# Alerts of Holdfast. One page each in docs/alerts/, named after the alert; `first` is the command that on-call runs first.
# What the inventory knows (setting:...) is in settings.yml, which the role writes.
# Labels: region, zone, instance (the host's name, the same in every job), container (of the service), node (db_g1, ...).
# Our targets and alerts have part_of="holdfast", and every selector of a scraped metric needs it: a shared Prometheus has other targets too.
# The role rewrites playbook commands for the deployment (templates/rules.yml.j2), so keep them in double-quoted strings.
# severity critical wakes somebody, warning waits for the morning. Scrape interval: 5 s for the jobs service and edge, 15 s for others.
groups:
  - name: recorded
    rules:
      # 1: a majority of the region's nodes may vote, so it is the one that should serve. Not whether they answer: a dead node
      # goes on being believed in, and node_voting stays 1.
      - record: region:serving:bool
        expr: |
          sum by (region) (max by (region, node) (node_voting{part_of="holdfast", job="service"}))
          > bool on (region)
          count by (region) (max by (region, node) (node_voting{part_of="holdfast", job="service"})) / 2
      - record: region:hosts_up:sum
        expr: sum by (region) (up{part_of="holdfast", job="host", region!=""})
      # The next two give annotations the region to name in a command. While exactly one region serves: the other one, up or down.
      - record: region:standby:info
        expr: group by (region) (region:hosts_up:sum unless on (region) region:serving:bool == 1) and on () sum(region:serving:bool) == 1
      # While no region serves: one that is up.
      - record: region:failover_target:info
        expr: group by (region) (region:hosts_up:sum > 0) unless on () region:serving:bool == 1
      # Nodes that may vote and answer, as the instance sees it that sees most of them.
      - record: region:nodes_usable:max
        expr: |
          max by (region) (sum by (region, instance, container) (
            node_voting{part_of="holdfast", job="service"} * (circuit_breaker_state{part_of="holdfast", job="service"} == bool 0)
          ))
      - record: region:nodes:count
        expr: count by (region) (count by (region, node) (node_voting{part_of="holdfast", job="service"}))
      # What the inventory has, whether it answers or not: of zones that have left nothing is awaited.
      - record: host_node:watched:count
        expr: count by (host, node) (label_replace(up{part_of="holdfast", job=~"host|redis"}, "host", "$1", "instance", "(.+)"))
      - record: region_node:breaker_open:bool
        expr: max by (region, node) (circuit_breaker_state{part_of="holdfast", job="service"}) > bool 0
      - record: region_mode:requests:rate30s
        expr: sum by (region, mode) (rate(app_requests_total{part_of="holdfast", job="service"}[30s]))
      # Not `fenced`: that is how a closed region turns away who still asks it. Not what the client did wrong.
      - record: region_mode:errors:rate30s
        expr: |
          sum by (region, mode) (
            rate(app_requests_total{part_of="holdfast", job="service", status=~"no_quorum|outcome_unknown|unavailable|internal"}[30s])
          )

  # The five of the operator's guide, with its thresholds.
  - name: guide
    rules:
      # Half open counts as open: a trial call every two seconds would else start the minute anew.
      - alert: CircuitBreakerOpen
        expr: max by (region, node) (last_over_time(circuit_breaker_state{part_of="holdfast", job="service"}[15s])) > 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Calls to {{ $labels.node }} in {{ $labels.region }} have failed for a minute, and it is left out."
          notice: "Little: the other nodes answer. With three nodes, one more that is lost stops the CP face."
          first: "holdfast health"
          runbook_url: docs/alerts/CircuitBreakerOpen.md
      # Only where the region serves: elsewhere nobody reads, and the age of the last look may go on growing.
      - alert: HighStaleness
        expr: |
          max by (region, zone, node) (last_over_time(data_staleness_ms{part_of="holdfast", job="service"}[15s])) / 1000
          > on () group_left () (setting:max_staleness_ms / 1000)
          and on (region) region:serving:bool == 1
        for: 30s
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "AP reads in zone {{ $labels.zone }} are {{ $value | humanizeDuration }} behind what was written on {{ $labels.node }}."
          notice: "AP reads in that zone answer with `stale: true` and may lack the newest writes of the other node."
          first: "docker logs --tail 50 app_replicate"
          runbook_url: docs/alerts/HighStaleness.md
      - alert: HighErrorRate
        expr: |
          region_mode:errors:rate30s / region_mode:requests:rate30s > 0.05
          and region_mode:requests:rate30s > 0.3
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.mode }} requests in {{ $labels.region }} fail."
          notice: "One request in twenty fails, or more, and through no fault of the client."
          first: "holdfast health"
          runbook_url: docs/alerts/HighErrorRate.md
      # Below about a hundred requests a minute the 99th percentile is the slowest request, and says nothing.
      - alert: SlowRequests
        expr: |
          histogram_quantile(0.99, sum by (region, mode, operation, le) (
            rate(app_request_latency_seconds_bucket{part_of="holdfast", job="service"}[1m])
          )) > 0.5
          and sum by (region, mode, operation) (rate(app_request_latency_seconds_count{part_of="holdfast", job="service"}[1m])) > 1.6
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "One in a hundred {{ $labels.mode }} {{ $labels.operation }}s in {{ $labels.region }} takes longer than {{ $value | humanizeDuration }}."
          notice: "One request in a hundred takes longer than half a second."
          first: "ansible-playbook runbooks/find_slow.yml -i inventories/<env> -e '{reason: SlowRequests fires}'"
          runbook_url: docs/alerts/SlowRequests.md
      # The window is shorter than `for`, so that one short restart, which stays in the window for 20 s, cannot fire.
      - alert: ConnectionFailures
        expr: |
          sum by (region, node) (rate(db_connection_failures_total{part_of="holdfast", job="service"}[20s]))
          / sum by (region, node) (rate(db_connection_attempts_total{part_of="holdfast", job="service"}[20s])) > 0.1
        for: 30s
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections to {{ $labels.node }} in {{ $labels.region }} fail."
          notice: "Requests take longer, as the node is tried and left out."
          first: "holdfast health"
          runbook_url: docs/alerts/ConnectionFailures.md

  - name: service
    rules:
      - alert: ServiceDown
        expr: max by (mode) (probe_success{part_of="holdfast", job="edge_probe"}) == 0
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No edge in any region serves {{ $labels.mode }}, as seen from {{ $externalLabels.monitor }}."
          notice: "Nobody is served on that face, in any region."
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
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.mode }} requests of six hours failed: six times what 99.9 % a month allows."
          notice: "A few requests in a thousand fail, for hours. Nobody calls, and the month's 99.9 % is gone in days."
          first: "docker logs --since 30m app_cp_1 | grep -v '\"stream\":\"audit\"' | tail -50"
          runbook_url: docs/alerts/ErrorBudgetBurns.md
      - alert: BreakerFlaps
        expr: changes(region_node:breaker_open:bool[15m]) >= 6
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The breaker of {{ $labels.node }} in {{ $labels.region }} opened and closed three times in a quarter of an hour."
          notice: "Requests that meet the node are slow now and then."
          first: "docker logs --since 15m app_cp_1 | grep BREAKER_CHANGE"
          runbook_url: docs/alerts/BreakerFlaps.md
      # From 1 MiB on a worker begins no request.
      - alert: LogBlocked
        expr: max by (region, zone, instance, container) (log_bytes_waiting{part_of="holdfast", job="service"}) >= 1048576
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.container }} on {{ $labels.instance }} refuses requests, as nobody reads its log."
          notice: "Instances of that container answer 503 `unavailable`: nothing is done that could not be audited."
          first: "systemctl status docker; df -h /var/lib/docker"
          runbook_url: docs/alerts/LogBlocked.md
      - alert: ClientsUseClosedRegion
        expr: sum by (region, mode) (rate(app_requests_total{part_of="holdfast", job="service", status="fenced"}[5m])) > 0.3
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Clients still ask {{ $labels.region }}, which is closed: {{ $value | humanize }} {{ $labels.mode }} requests a second."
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
          summary: "Only {{ $value }} of {{ $labels.region }}'s nodes can be used, which is no majority: the CP face refuses requests."
          notice: "The CP face refuses all requests with `no_quorum`. The AP face answers."
          first: "holdfast health"
          runbook_url: docs/alerts/QuorumLost.md
      # A majority and nothing more. Etcd's users had the same alert as a page, and had it taken back: the service goes on.
      - alert: QuorumAtRisk
        expr: |
          region:nodes_usable:max == on (region) floor(region:nodes:count / 2) + 1
          and on (region) region:serving:bool == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.region }} has {{ $value }} usable nodes: if one more is lost, the CP face stops."
          notice: "Nothing yet. If one more node is lost the CP face stops."
          first: "holdfast health"
          runbook_url: docs/alerts/QuorumAtRisk.md
      # Early, as it holds back what else is said of the node. Also 0 when the exporter's password is refused. A node that hangs keeps its exporter from
      # answering, and then the service says whether it is the node.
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
          summary: "{{ $labels.node }} on {{ $labels.instance }} does not answer."
          notice: "Little: the other nodes answer."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeDown.md
      - alert: NodeNotVoting
        expr: |
          max by (region, node) (node_voting{part_of="holdfast", job="service"}) == 0
          and on (region) region:serving:bool == 1
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.region }} may not vote: its data was lost or is in doubt."
          notice: "Nothing, as long as the others are a majority."
          first: "holdfast health"
          runbook_url: docs/alerts/NodeNotVoting.md
      - alert: NodeMemoryNearlyFull
        expr: |
          max by (region, zone, instance, node) (
            redis_memory_used_bytes{part_of="holdfast", job="redis"} / (redis_memory_max_bytes{part_of="holdfast", job="redis"} > 0)
          ) > 0.85
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory. At 100 % it refuses writes."
          notice: "Nothing yet. At 100 % writes to this node are refused."
          first: "docker exec {{ $labels.node }} redis-cli info memory"
          runbook_url: docs/alerts/NodeMemoryNearlyFull.md
      - alert: NodeDiskWriteFailed
        expr: |
          min by (region, zone, instance, node) (redis_aof_last_write_status{part_of="holdfast", job="redis"}) == 0
          or min by (region, zone, instance, node) (redis_aof_last_bgrewrite_status{part_of="holdfast", job="redis"}) == 0
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} could not write its append-only file."
          notice: "The node refuses writes, or will not start again: its append-only file has an end that was not written."
          first: "df -h /srv/holdfast; docker logs --tail 50 {{ $labels.node }}"
          runbook_url: docs/alerts/NodeDiskWriteFailed.md
      # A counter that was raised before its process was scraped for the first time has no increase: hence the second half.
      # It ignores part_of, which series from before an upgrade lack; else an old count would fire again.
      - alert: TwoValuesOneVersion
        expr: |
          sum by (region, zone, node) (increase(ap_two_values_total{part_of="holdfast", job="service"}[1h])) > 0
          or sum by (region, zone, node) (
            ap_two_values_total{part_of="holdfast", job="service"} unless ignoring (part_of) ap_two_values_total{job="service"} offset 1h
          ) > 0
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Zone {{ $labels.zone }} and {{ $labels.node }} held different content under one version. Something damaged data."
          notice: "Perhaps a wrong value: two nodes held different content for the same write, and one was taken for all."
          first: "docker logs --since 2h app_replicate | grep TWO_VALUES_ONE_VERSION"
          runbook_url: docs/alerts/TwoValuesOneVersion.md
      - alert: EntriesOfTheFuture
        expr: max by (region, zone) (ap_parked_entries{part_of="holdfast", job="service"}) > 0
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value }} AP entries in zone {{ $labels.zone }} wait, as their versions are too far in the future."
          notice: "AP writes of one node are not seen in the other zones."
          first: "holdfast parked list"
          runbook_url: docs/alerts/EntriesOfTheFuture.md
      - alert: NodeClockWrong
        expr: min by (region, node) (node_clock_good{part_of="holdfast", job="service"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The clock of {{ $labels.node }}'s host in {{ $labels.region }} is off, and AP writes keep away from it."
          notice: "Nothing: that zone's AP writes go to the next zone's node."
          first: "chronyc tracking"
          runbook_url: docs/alerts/NodeClockWrong.md

  - name: regions
    rules:
      - alert: NoRegionServes
        expr: max(region:serving:bool) == 0
        for: 1m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Every region is closed: fenced, unconfirmed, or both had served at one epoch."
          notice: "Nobody is served."
          first: "holdfast health"
          runbook_url: docs/alerts/NoRegionServes.md
      - alert: TwoRegionsServe
        expr: count(region:serving:bool == 1) > 1
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Two regions take writes. What one of them acknowledges will have to be merged by hand."
          notice: "Clients of each region see only what was written there. Both histories have to be merged by hand."
          first: "holdfast health"
          runbook_url: docs/alerts/TwoRegionsServe.md
      # Each region saw the other one serve, and at the same epoch.
      - alert: TwoRegionsAtOneEpoch
        expr: count_values("epoch", max by (region) (region_peer_epoch{part_of="holdfast", job="service"}) > 0) > 1
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "Both regions served at epoch {{ $labels.epoch }}, and both are closed until somebody decides whose history stays."
          notice: "Nobody is served: both regions closed, so that the histories do not drift further apart."
          first: "holdfast health"
          runbook_url: docs/alerts/TwoRegionsAtOneEpoch.md
      - alert: RegionNotSettled
        expr: min by (region) (region_settled{part_of="holdfast", job="service"}) == 0
        for: 30m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.region }} was promoted half an hour ago and its nodes still differ: reads of old keys need all of them."
          notice: "Reads of keys that nobody has written since the promotion need every node: if one is away they are refused."
          first: "docker logs --tail 20 app_replicate | grep SETTLE_PROGRESS"
          runbook_url: docs/alerts/RegionNotSettled.md
      - alert: StandbyBehind
        expr: |
          max by (region, node) (region_replication_lag_seconds{part_of="holdfast", job="service"})
          > on () group_left () setting:region_rpo_seconds / 5
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.region }} is {{ $value | humanizeDuration }} behind: that much would be lost in a failover."
          notice: "Nothing. If the region is lost now, so much of what was written is lost with it."
          first: "holdfast health"
          runbook_url: docs/alerts/StandbyBehind.md
      # After a failover nothing stands by until dr_follow.yml was run.
      - alert: NoStandby
        expr: |
          (count(count by (region) (region_replication_link_up{part_of="holdfast", job="service"} == 1)) or vector(0)) < 1
          and on () setting:regions > 1
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No region follows the one that serves. If that is lost, its data is in the backups only."
          notice: "Nothing. If this region is lost its data is in the backups only."
          first: "{{ with query `region:standby:info` -}}
            ansible-playbook runbooks/dr_follow.yml -i inventories/<env> --check -e to={{ . | first | label `region` }} -e '{reason: NoStandby fires}'
            {{- else }}holdfast health{{ end }}"
          runbook_url: docs/alerts/NoStandby.md
      - alert: DrillOverdue
        expr: |
          (
            time() - max(last_over_time(holdfast_drill_last_success_timestamp_seconds{part_of="holdfast", runbook="dr_failover"}[1d])) > 92 * 86400
            or absent_over_time(holdfast_drill_last_success_timestamp_seconds{part_of="holdfast", runbook="dr_failover"}[1d])
          ) and on () setting:regions > 1
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No failover drill has passed in the last quarter."
          notice: "Nothing. That a failover works is a hope again."
          # Without drill=true, which is refused unless the inventory allows drills.
          first: "{{ with query `region:standby:info` -}}
            ansible-playbook runbooks/dr_failover.yml -i inventories/<env> --check -e to={{ . | first | label `region` }} -e '{reason: DrillOverdue fires}'
            {{- else }}holdfast health{{ end }}"
          runbook_url: docs/alerts/DrillOverdue.md

  - name: edges
    rules:
      - alert: EdgeDown
        expr: max by (region, zone, instance) (probe_http_status_code{part_of="holdfast", job="edge_probe"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The edge of zone {{ $labels.zone }} does not answer."
          notice: "Clients that use this zone's address are not served by it. The public names leave it out within seconds."
          first: "docker ps -a --filter name=edge; docker logs --tail 50 edge"
          runbook_url: docs/alerts/EdgeDown.md
      - alert: ZoneNotReady
        expr: |
          max by (region, zone, instance, proxy) (haproxy_backend_active_servers{part_of="holdfast", job="edge", proxy=~"cp_zone|ap_zone"}) == 0
          and on (region) region:serving:bool == 1
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No replica of {{ $labels.proxy }} in zone {{ $labels.zone }} is ready; other zones answer for it."
          notice: "Nothing but some milliseconds: another zone answers."
          first: "docker ps -a --filter name=app_"
          runbook_url: docs/alerts/ZoneNotReady.md
      - alert: NameServerDown
        expr: max by (instance) (probe_success{part_of="holdfast", job="dns"}) == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The name server on {{ $labels.instance }} does not answer for the public names."
          notice: "Some clients wait for a second before they ask the other name server."
          first: "systemctl status gdnsd holdfast-dns-watch"
          runbook_url: docs/alerts/NameServerDown.md
      - alert: PublicNamesGone
        expr: max(probe_success{part_of="holdfast", job="dns"}) == 0
        for: 30s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No name server answers for the public names. Clients lose the service within seconds."
          notice: "New connections fail as soon as clients have forgotten the addresses, which takes seconds."
          first: "systemctl status gdnsd"
          runbook_url: docs/alerts/PublicNamesGone.md
      # The zone's serial is the region epoch.
      - alert: NameServersDisagree
        expr: max(probe_dns_serial{part_of="holdfast", job="dns"} > 0) != min(probe_dns_serial{part_of="holdfast", job="dns"} > 0)
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The name servers point clients to different regions."
          notice: "Some clients are sent to a region that is closed."
          first: "ansible-playbook playbooks/names.yml -i inventories/<env> --check --diff"
          runbook_url: docs/alerts/NameServersDisagree.md
      # Every site.yml renews what has fewer than 60 days left. certificate="given" is edge_certificate_file, which Holdfast does not renew.
      - alert: CertificateEnds
        expr: min by (region, zone, instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time() < 21 * 86400
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The certificate {{ if $labels.certificate }}for clients (edge_certificate_file) {{ end }}on port {{ $labels.port }}
            of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          notice: "Nothing yet. When it ends, connections to that port fail at once and everywhere."
          first: "{{ if $labels.certificate -}}
            replace edge_certificate_file with a renewed certificate, then: ansible-playbook playbooks/zones.yml -i inventories/<env> --tags edge
            {{- else -}}
            ansible-playbook runbooks/rotate_certificates.yml -i inventories/<env> --check -e renew=leaves -e '{reason: a certificate expires}'
            {{- end }}"
          runbook_url: docs/alerts/CertificateEnds.md
      - alert: CertificateEndsThisWeek
        expr: min by (region, zone, instance, port, certificate) (probe_ssl_earliest_cert_expiry{part_of="holdfast"}) - time() < 7 * 86400
        for: 10m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "The certificate {{ if $labels.certificate }}for clients (edge_certificate_file) {{ end }}on port {{ $labels.port }}
            of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          notice: "Nothing yet. When it ends, connections to that port fail at once and everywhere."
          first: "{{ if $labels.certificate -}}
            replace edge_certificate_file with a renewed certificate, then: ansible-playbook playbooks/zones.yml -i inventories/<env> --tags edge
            {{- else -}}
            ansible-playbook runbooks/rotate_certificates.yml -i inventories/<env> -e renew=leaves -e '{reason: a certificate expires}'
            {{- end }}"
          runbook_url: docs/alerts/CertificateEnds.md

  - name: hosts
    rules:
      # The source of the inhibitions, so it comes before all that it holds back.
      - alert: RegionUnseen
        expr: sum by (region) (up{part_of="holdfast", job="host", region!=""}) == 0
        for: 20s
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "No host of {{ $labels.region }} answers {{ $externalLabels.monitor }}: it is lost, or the network between is.
            {{- if query (printf `region:standby:info{region='%s'}` $labels.region) }} The other region serves, without a standby: do not fail over.
            When {{ $labels.region }} is back, run runbooks/dr_follow.yml unless it follows by itself.{{ end }}"
          notice: "{{ if query (printf `region:standby:info{region='%s'}` $labels.region) }}Nothing: the other region serves.
            {{- else }}An outage, if the region was serving and clients cannot reach it either.{{ end }}"
          first: "{{ with query (printf `region:failover_target:info{region!='%s'}` $labels.region) -}}
            ansible-playbook runbooks/dr_failover.yml -i inventories/<env> --check -e to={{ . | first | label `region` }} -e '{reason: RegionUnseen fires}'
            {{- else }}ansible-playbook playbooks/health.yml -i inventories/<env>{{ end }}"
          runbook_url: docs/alerts/RegionUnseen.md
      - alert: HostDown
        expr: up{part_of="holdfast", job="host"} == 0
        for: 1m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          notice: "Little: the other zones answer."
          first: "ssh {{ $labels.instance }} uptime"
          runbook_url: docs/alerts/HostDown.md
      - alert: TargetDown
        expr: count by (region, zone, instance, job) (up{part_of="holdfast", job!="host"} == 0) > 0
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $value }} sources of metrics of job {{ $labels.job }} on {{ $labels.instance }} do not answer: alerts about them are blind."
          notice: "Nothing. We are blind there: other alerts of that source cannot fire."
          first: "docker ps -a; systemctl --failed"
          runbook_url: docs/alerts/TargetDown.md
      - alert: UnitFailed
        expr: max by (region, zone, instance, name) (node_systemd_unit_state{part_of="holdfast", job="host", state="failed"}) == 1
        for: 2m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has failed."
          notice: "Depends on the unit."
          first: "journalctl -u {{ $labels.name }} -n 50"
          runbook_url: docs/alerts/UnitFailed.md
      # A job without any target has no series `up` that could be 0. Alertmanager is ours only where Prometheus is.
      - alert: JobMissing
        expr: |
          absent(up{part_of="holdfast", job="host"}) or absent(up{part_of="holdfast", job="service"}) or absent(up{part_of="holdfast", job="redis"})
          or absent(up{part_of="holdfast", job="edge"}) or absent(up{part_of="holdfast", job="edge_probe"})
          or (absent(up{part_of="holdfast", job="alertmanager"}) and on () up{part_of="holdfast", job="prometheus"})
          or (absent(up{part_of="holdfast", job="dns"}) unless on () setting:name_servers == 0)
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Nothing is scraped for job {{ $labels.job }}."
          notice: "Nothing. We are blind for a whole kind of source."
          first: "ansible-playbook playbooks/monitoring.yml -i inventories/<env>"
          runbook_url: docs/alerts/JobMissing.md
      - alert: HostClockNotKept
        expr: |
          min_over_time(node_timex_sync_status{part_of="holdfast", job="host"}[5m]) == 0
          and on () setting:hosts_keep_time == 1
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "Nothing keeps the clock of {{ $labels.instance }} right."
          notice: "Nothing yet. AP writes are ordered by clocks, and `NodeClockWrong` comes next."
          first: "chronyc sources"
          runbook_url: docs/alerts/HostClockNotKept.md

  - name: space
    rules:
      - record: instance_mountpoint:disk_free:ratio
        expr: |
          min by (region, zone, instance, mountpoint) (node_filesystem_avail_bytes{part_of="holdfast", job="host", fstype!~"tmpfs|ramfs|overlay"})
          / min by (region, zone, instance, mountpoint) (node_filesystem_size_bytes{part_of="holdfast", job="host", fstype!~"tmpfs|ramfs|overlay"})
      # An append-only file grows and is rewritten, and a straight line through that saw lies. So the lowest points of two times
      # three hours are compared: full within twelve hours, if it goes on so. The last line waits until there are six hours to look at.
      - alert: DiskFills
        expr: |
          instance_mountpoint:disk_free:ratio < 0.3
          and 5 * min_over_time(instance_mountpoint:disk_free:ratio[3h])
              - 4 * min_over_time(instance_mountpoint:disk_free:ratio[3h] offset 3h) < 0
          and instance_mountpoint:disk_free:ratio offset 6h
        for: 10m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left and is full in half a day, if it goes on so."
          notice: "Nothing yet. A full disk stops the node on it."
          first: "ansible-playbook playbooks/leftovers.yml -i inventories/<env>"
          runbook_url: docs/alerts/DiskFills.md
      # Below 10 % backups are no longer made; a full disk stops the node.
      - alert: DiskNearlyFull
        expr: instance_mountpoint:disk_free:ratio < 0.15 and on (mountpoint) setting:essential_mountpoint
        for: 5m
        labels: {severity: critical, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left. A node whose disk is full stops."
          notice: "Nothing yet. Below 10 % backups are no longer made, and a full disk stops the node."
          first: "ansible-playbook playbooks/leftovers.yml -i inventories/<env>"
          runbook_url: docs/alerts/DiskNearlyFull.md
      - alert: OtherDiskNearlyFull
        expr: instance_mountpoint:disk_free:ratio < 0.15 unless on (mountpoint) setting:essential_mountpoint
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left."
          notice: "Nothing: no data directory, log or Docker storage is on this file system."
          first: "ssh {{ $labels.instance }} df -h"
          runbook_url: docs/alerts/OtherDiskNearlyFull.md

  - name: backups
    rules:
      # A file that is gone is no backup either: hence the last value of a day.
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
          notice: "Nothing. What is written now could not be restored."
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
          summary: "{{ $labels.node }} on {{ $labels.instance }} has no backup at all."
          notice: "Nothing. This node has no backup."
          first: "systemctl status holdfast-backup@{{ $labels.node }}.timer"
          runbook_url: docs/alerts/BackupMissing.md
      - alert: RestoreNotVerified
        expr: |
          time() - max by (host, node) (last_over_time(holdfast_backup_verified_restore_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 8 * 86400
          and on (host, node) host_node:watched:count
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "No backup of {{ $labels.node }} on {{ $labels.host }} was restored and compared for {{ $value | humanizeDuration }}."
          notice: "Nothing. Whether the backups can be restored is a hope."
          first: "ansible-playbook runbooks/restore_drill.yml -i inventories/<env> -e host={{ $labels.host }} -e '{reason: RestoreNotVerified fires}'"
          runbook_url: docs/alerts/RestoreNotVerified.md
      - alert: BackupsNotTended
        expr: |
          time() - max by (host) (last_over_time(holdfast_backup_retention_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 2 * 86400
          or time() - max by (host) (last_over_time(holdfast_backup_check_last_success_timestamp_seconds{part_of="holdfast"}[1d])) > 2 * 86400
        for: 1h
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "The backups of {{ $labels.host }} were not pruned or not checked for two days."
          notice: "Nothing. The repository grows, and damage in it would stay unseen."
          first: "journalctl -u holdfast-backup-keep -n 50"
          runbook_url: docs/alerts/BackupsNotTended.md

  - name: monitoring
    rules:
      # Always fires. Something outside both regions misses it when it stops.
      - alert: Watchdog
        expr: vector(1)
        labels: {severity: none, part_of: holdfast}
        annotations:
          summary: "Alerts get through."
          notice: "Nothing: this one always fires, and shows that alerts get through."
          first: "amtool alert query alertname=Watchdog"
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
          summary: "{{ $labels.job }} on {{ $labels.instance }}: a bad configuration, a rule or a text file with an error, or alerts that cannot be sent."
          notice: "Nothing. Alerts may be missing."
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
          summary: "The Alertmanager on {{ $labels.instance }} has lost its peer: notifications arrive twice, and a silence applies to one monitor only."
          notice: "Nothing. On-call gets duplicate notifications."
          first: "ssh {{ $labels.instance }} sudo journalctl -u prometheus-alertmanager -n 50"
          runbook_url: docs/alerts/AlertmanagerClusterSplit.md
      - alert: LogsNotArriving
        expr: |
          time() - max by (host) (last_over_time(holdfast_logs_last_line_timestamp_seconds{part_of="holdfast"}[1d])) > 600
          and on (host) host_node:watched:count
        for: 5m
        labels: {severity: warning, part_of: holdfast}
        annotations:
          summary: "{{ $labels.host }} has sent no log line for {{ $value | humanizeDuration }}. It keeps them, and sends them later."
          notice: "Nothing. That host's lines are missing where people search; the host keeps them."
          first: "ssh {{ $labels.host }} sudo journalctl -u rsyslog -u holdfast-logs-send -n 20"
          runbook_url: docs/alerts/LogsNotArriving.md
