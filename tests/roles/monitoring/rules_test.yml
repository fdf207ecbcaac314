# promtool tests of the alert rules. The test clock starts at 0 (1970), so an age of 800 s is a timestamp of -800.
# test_monitoring.py adds part_of="holdfast" to each input series and expected alert that does not begin with that
# label. It supplies the rule files as the role writes them: two regions, backups on, and the nodes' data in
# /mnt/volume-1/redis. Cases query `ALERTS` and list every alert of a kind that should fire, so an unexpected one fails
# the test.
tests:
  - name: a node dies, its breaker retries every few seconds, and two scrapes are missed
    interval: 5s
    input_series:
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", node="db_g2"}'
        values: "0x11 2 2 2 1 2 1 _ _ 2 1 2 2 1 2 2 1"
    promql_expr_test:
      - {expr: 'ALERTS{alertname="CircuitBreakerOpen", alertstate="firing"}', eval_time: 1m55s}
      - expr: ALERTS{alertname="CircuitBreakerOpen", alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: >-
              ALERTS{alertname="CircuitBreakerOpen", alertstate="firing", region="east", node="db_g2",
              severity="warning"}
            value: 1

  - name: most hosts miss a token change, of which one catches up, and an instance loads other tokens than its host's
    interval: 1m
    input_series:
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="a1", digest="new"}', values: "-10x9"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="b1", digest="old"}', values: "-90x9"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="c1", digest="old"}', values: "-90x6 stale"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="c1", digest="new"}', values: "_x7 420x2"}
      - {series: 'holdfast_tokens_info{instance="a1", container="app_cp_1", digest="new"}', values: "1x9"}
      - {series: 'holdfast_tokens_info{instance="a1", container="app_cp_2", digest="edited"}', values: "_x3 1x6"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="TokensOutdated", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="b1"}', value: 1}, {labels: '{instance="c1"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="TokensOutdated", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{instance="a1"}', value: 1}, {labels: '{instance="b1"}', value: 1}]

  - name: a slow rollout of tokens raises no alert until it stalls
    interval: 1m
    input_series:
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="a1", digest="new"}', values: "0x11"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="b1", digest="old"}', values: "-90x3 stale"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="b1", digest="new"}', values: "_x4 240x7"}
      - {series: 'holdfast_tokens_changed_timestamp_seconds{instance="c1", digest="old"}', values: "-90x11"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="TokensOutdated", alertstate="firing"}', eval_time: 9m}
      - expr: count by (instance) (ALERTS{alertname="TokensOutdated", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="c1"}', value: 1}]

  - name: without the hosts' metrics, the instances' tokens cannot be judged
    interval: 1m
    input_series:
      - {series: 'holdfast_tokens_info{instance="a1", digest="new"}', values: "1x9"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="TokensOutdated"}', eval_time: 9m}

  - name: one host forwards its logs, and another never has
    interval: 1m
    input_series:
      - {series: 'holdfast_logs_forwarded_timestamp_seconds{instance="a1"}', values: "0+60x12"}
      - {series: 'holdfast_logs_forwarded_timestamp_seconds{instance="b1"}', values: "0x12"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LogForwardingFails", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="b1"}', value: 1}]

  - name: a host is offered a wrong certificate, another stops checking, the supply is low, and an ACME order fails
    interval: 1m
    input_series:
      - {series: 'holdfast_certificate_problem{instance="a1", reason="mismatch"}', values: "1x120"}
      - {series: 'holdfast_certificate_problem{instance="c1", reason="reload"}', values: "_x100 1x20"}
      - {series: 'holdfast_certificate_check_timestamp_seconds{instance="a1"}', values: "0+60x120"}
      - {series: 'holdfast_certificate_check_timestamp_seconds{instance="b1"}', values: "0x120"}
      - {series: 'holdfast_certificate_supply_end_timestamp_seconds{instance="a1"}', values: "63000000x120"}
      - {series: 'holdfast_certificate_supply_end_timestamp_seconds{instance="b1"}', values: "34000000x120"}
      - {series: 'holdfast_certificate_ca_end_timestamp_seconds{instance="a1"}', values: "150000000x120"}
      - {series: 'holdfast_certificate_ca_end_timestamp_seconds{instance="b1"}', values: "150000000x120"}
      - series: 'node_systemd_unit_state{job="host", instance="ops1", name="holdfast-acme.service", state="failed"}'
        values: "1x120"
    promql_expr_test:
      - expr: >-
          count by (alertname, instance, reason) (ALERTS{alertstate="firing",
          alertname=~"Certificate.*|Acme.*|UnitFailed"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="CertificateRenewalFails", instance="a1", reason="mismatch"}', value: 1}
          - {labels: '{alertname="CertificateRenewalFails", instance="b1", reason="stalled"}', value: 1}
          - {labels: '{alertname="CertificateSupplyLow"}', value: 1}
          - {labels: '{alertname="AcmeOrderFails", instance="ops1"}', value: 1}

  - name: >-
      one-day ACME certificates have 13, 7 and 3 hours left, the lifetime of a fourth is unknown, and an order is being
      retried
    interval: 1m
    input_series:
      - {series: 'probe_ssl_earliest_cert_expiry{instance="a1", port="5001", certificate="acme"}', values: "51000x70"}
      - {series: 'holdfast_certificate_public_start_timestamp_seconds{instance="a1"}', values: "-35400x70"}
      - {series: 'holdfast_certificate_public_end_timestamp_seconds{instance="a1"}', values: "51000x70"}
      - {series: 'probe_ssl_earliest_cert_expiry{instance="b1", port="5001", certificate="acme"}', values: "28700x70"}
      - {series: 'holdfast_certificate_public_start_timestamp_seconds{instance="b1"}', values: "-57700x70"}
      - {series: 'holdfast_certificate_public_end_timestamp_seconds{instance="b1"}', values: "28700x70"}
      - {series: 'probe_ssl_earliest_cert_expiry{instance="c1", port="5001", certificate="acme"}', values: "15000x70"}
      - {series: 'holdfast_certificate_public_start_timestamp_seconds{instance="c1"}', values: "-71400x70"}
      - {series: 'holdfast_certificate_public_end_timestamp_seconds{instance="c1"}', values: "15000x70"}
      - {series: 'probe_ssl_earliest_cert_expiry{instance="d1", port="5001", certificate="acme"}', values: "900000x70"}
      - series: 'node_systemd_unit_state{job="host", instance="ops1", name="holdfast-acme.service", state="failed"}'
        values: "1x65 0 1x4"
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"Certificate.*|Acme.*"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="CertificateEnds", instance="b1"}', value: 1}
          - {labels: '{alertname="CertificateEnds", instance="c1"}', value: 1}
          - {labels: '{alertname="CertificateEndsThisWeek", instance="c1"}', value: 1}
          - {labels: '{alertname="CertificateEnds", instance="d1"}', value: 1}
          - {labels: '{alertname="AcmeOrderFails", instance="ops1"}', value: 1}

  - name: the CA and the presigned certificates expire within 13 months
    interval: 1m
    input_series:
      - {series: 'holdfast_certificate_supply_end_timestamp_seconds{instance="a1"}', values: "34000000x70"}
      - {series: 'holdfast_certificate_ca_end_timestamp_seconds{instance="a1"}', values: "34000000x70"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"Certificate.*"})
        eval_time: 70m
        exp_samples: [{labels: '{alertname="CertificateAuthorityEnds"}', value: 1}]

  - name: a node hangs, another node's exporter is down, and a whole host is down
    interval: 15s
    input_series:
      - {series: 'up{job="redis", region="east", zone="a", instance="a1", node="db_g1"}', values: "0x20"}
      - {series: 'up{job="redis", region="east", zone="b", instance="b1", node="db_g2"}', values: "0x20"}
      - {series: 'up{job="redis", region="east", zone="c", instance="c1", node="db_g3"}', values: "0x20"}
      - {series: 'up{job="host", region="east", zone="a", instance="a1"}', values: "1x20"}
      - {series: 'up{job="host", region="east", zone="c", instance="c1"}', values: "0x20"}
      - series: 'circuit_breaker_state{job="service", region="east", instance="b1", node="db_g1"}'
        values: "2 1 2 2 1 2x20"
      - {series: 'circuit_breaker_state{job="service", region="east", instance="b1", node="db_g2"}', values: "0x20"}
      - {series: 'circuit_breaker_state{job="service", region="east", instance="b1", node="db_g3"}', values: "2x20"}
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{node="db_g1"}', value: 1}]

  - name: a node is restarted in a rolling deploy, its breaker opens for ten seconds
    interval: 5s
    input_series:
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", node="db_g2"}'
        values: "0x11 2 2 0x40"
      - series: 'db_connection_attempts_total{job="service", region="east", instance="a1", node="db_g2"}'
        values: "1x11 5 6x41"
      - series: 'db_connection_failures_total{job="service", region="east", instance="a1", node="db_g2"}'
        values: "0x11 4x42"
      - series: 'data_staleness_ms{job="service", region="east", zone="a", node="db_g2"}'
        values: "900x11 4000 9000 900x40"
    promql_expr_test:
      - expr: >-
          count_over_time(ALERTS{alertstate="firing",
          alertname=~"CircuitBreakerOpen|ConnectionFailures|HighStaleness|BreakerFlaps"}[4m])
        eval_time: 4m

  - name: every connection to one node fails, and the other nodes get no new connections
    interval: 5s
    input_series:
      - series: 'db_connection_attempts_total{job="service", region="east", instance="a1", node="db_g2"}'
        values: "1x11 3+3x30"
      - series: 'db_connection_failures_total{job="service", region="east", instance="a1", node="db_g2"}'
        values: "0x11 2+3x30"
      - series: 'db_connection_attempts_total{job="service", region="east", instance="a1", node="db_g1"}'
        values: "1x50"
      - series: 'db_connection_failures_total{job="service", region="east", instance="a1", node="db_g1"}'
        values: "0x50"
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ConnectionFailures", alertstate="firing"}', eval_time: 1m25s}
      - expr: ALERTS{alertname="ConnectionFailures", alertstate="firing"}
        eval_time: 1m30s
        exp_samples:
          - labels: >-
              ALERTS{alertname="ConnectionFailures", alertstate="firing", region="east", node="db_g2",
              severity="warning"}
            value: 1

  - name: a breaker opens and closes three times in a quarter of an hour
    interval: 5s
    input_series:
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", node="db_g2"}'
        values: "0x20 2x5 0x20 2x5 0x20 2x5 0x20"
    promql_expr_test:
      - {expr: 'ALERTS{alertname="BreakerFlaps", alertstate="firing"}', eval_time: 6m30s}
      - expr: ALERTS{alertname="BreakerFlaps", alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - labels: >-
              ALERTS{alertname="BreakerFlaps", alertstate="firing", region="east", node="db_g2", severity="warning"}
            value: 1

  - name: staleness is ignored in a fenced region, where it always grows
    interval: 5s
    input_series:
      - series: 'data_staleness_ms{job="service", region="east", zone="a", node="db_g2"}'
        values: "900x11 5100+5000x20"
      - {series: 'data_staleness_ms{job="service", region="east", zone="a", node="db_g3"}', values: "900x11 4900x20"}
      - {series: 'data_staleness_ms{job="service", region="west", zone="d", node="db_g2"}', values: "900000+5000x31"}
      - {series: 'node_voting{job="service", region="east", node="db_g1"}', values: "1x31"}
      - {series: 'node_voting{job="service", region="west", node="db_g1"}', values: "0x31"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HighStaleness", alertstate="firing"}', eval_time: 1m25s}
      - expr: ALERTS{alertname="HighStaleness", alertstate="firing"}
        eval_time: 1m45s
        exp_samples:
          - labels: >-
              ALERTS{alertname="HighStaleness", alertstate="firing", region="east", zone="a", node="db_g2",
              severity="warning"}
            value: 1

  # Error rates: ap has 6 % from the second minute, and cp has 4 %. In region west, all requests fail for 5 s. In region
  # idle, all requests fail, but there is only one every 20 s.
  - name: only a sustained high error rate with enough traffic fires
    interval: 5s
    input_series:
      - {series: 'app_requests_total{job="service", region="east", mode="ap", status="success"}', values: "0+100x80"}
      - series: 'app_requests_total{job="service", region="east", mode="ap", status="unavailable"}'
        values: "0x12 6+6x66"
      - {series: 'app_requests_total{job="service", region="east", mode="cp", status="success"}', values: "0+96x80"}
      - {series: 'app_requests_total{job="service", region="east", mode="cp", status="no_quorum"}', values: "0+4x80"}
      - {series: 'app_requests_total{job="service", region="east", mode="cp", status="not_found"}', values: "0+900x80"}
      - series: 'app_requests_total{job="service", region="west", mode="cp", status="success"}'
        values: "0+100x12 1200 1300+100x66"
      - series: 'app_requests_total{job="service", region="west", mode="cp", status="outcome_unknown"}'
        values: "0x12 100x67"
      - {series: 'app_requests_total{job="service", region="idle", mode="cp", status="success"}', values: "0x80"}
      - {series: 'app_requests_total{job="service", region="idle", mode="cp", status="internal"}', values: "0+0.25x80"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HighErrorRate", alertstate="firing"}', eval_time: 2m}
      - expr: ALERTS{alertname="HighErrorRate", alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - labels: >-
              ALERTS{alertname="HighErrorRate", alertstate="firing", region="east", mode="ap", severity="critical"}
            value: 1
      - expr: count by (region, mode) (count_over_time(ALERTS{alertname="HighErrorRate", alertstate="firing"}[6m]))
        eval_time: 6m
        exp_samples: [{labels: '{region="east", mode="ap"}', value: 1}]

  # cp: one request in a hundred fails for 45 minutes. ap: all failed for a minute, 40 minutes ago.
  - name: a low error rate over a long time
    interval: 15s
    input_series:
      - {series: 'app_requests_total{job="service", region="east", mode="cp", status="success"}', values: "0+99x180"}
      - {series: 'app_requests_total{job="service", region="east", mode="cp", status="internal"}', values: "0+1x180"}
      - series: 'app_requests_total{job="service", region="east", mode="ap", status="success"}'
        values: "0+100x20 2000x4 2000+100x155"
      - series: 'app_requests_total{job="service", region="east", mode="ap", status="unavailable"}'
        values: "0x20 0+100x4 400x155"
    promql_expr_test:
      - expr: ALERTS{alertname=~"ErrorBudgetBurns|HighErrorRate", alertstate="firing"}
        eval_time: 45m
        exp_samples:
          - labels: >-
              ALERTS{alertname="ErrorBudgetBurns", alertstate="firing", region="east", mode="cp", severity="warning"}
            value: 1

  - name: counters reset during a rolling restart
    interval: 5s
    input_series:
      - series: 'app_requests_total{job="service", region="east", mode="cp", container="app_cp_1", status="success"}'
        values: "90000+50x20 _ _ 0+50x60"
      - series: 'app_requests_total{job="service", region="east", mode="cp", container="app_cp_1", status="no_quorum"}'
        values: "70000x20 _ _ 0x60"
      - series: 'app_requests_total{job="service", region="east", mode="cp", container="app_cp_2", status="success"}'
        values: "90000+50x30 _ _ 0+50x50"
      - series: 'app_requests_total{job="service", region="east", mode="cp", container="app_cp_2", status="no_quorum"}'
        values: "70000x30 _ _ 0x50"
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing", alertname=~"HighErrorRate|ErrorBudgetBurns"}[6m])'
        eval_time: 6m

  # cp reads: 2 of 100 take between 0.6 and 0.75 s. ap reads: the same, but only 24 a minute.
  - name: slow requests
    interval: 5s
    input_series:
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="cp", operation="read", le="0.5"}
        values: "0+98x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="cp", operation="read", le="0.6"}
        values: "0+98x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="cp", operation="read", le="0.75"}
        values: "0+100x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="cp", operation="read", le="+Inf"}
        values: "0+100x80"
      - series: 'app_request_latency_seconds_count{job="service", region="east", mode="cp", operation="read"}'
        values: "0+100x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="ap", operation="read", le="0.5"}
        values: "0+1x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="ap", operation="read", le="0.75"}
        values: "0+2x80"
      - series: >-
          app_request_latency_seconds_bucket{job="service", region="east", mode="ap", operation="read", le="+Inf"}
        values: "0+2x80"
      - series: 'app_request_latency_seconds_count{job="service", region="east", mode="ap", operation="read"}'
        values: "0+2x80"
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SlowRequests", alertstate="firing"}', eval_time: 2m}
      - expr: ALERTS{alertname="SlowRequests", alertstate="firing"}
        eval_time: 2m15s
        exp_samples:
          - labels: >-
              ALERTS{alertname="SlowRequests", alertstate="firing", region="east", mode="cp", operation="read",
              severity="warning"}
            value: 1

  # An app instance keeps the last known guard of a dead node, so node_voting stays 1.
  - name: east loses one node, ten minutes later another; west stands by and is quiet
    interval: 5s
    input_series:
      - series: 'node_voting{job="service", region="east", instance="a1", container="app_cp_1", node="db_g1"}'
        values: "1x300"
      - series: 'node_voting{job="service", region="east", instance="a1", container="app_cp_1", node="db_g2"}'
        values: "1x300"
      - series: 'node_voting{job="service", region="east", instance="a1", container="app_cp_1", node="db_g3"}'
        values: "1x300"
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", container="app_cp_1", node="db_g1"}'
        values: "0x300"
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", container="app_cp_1", node="db_g2"}'
        values: "0x11 2x288"
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", container="app_cp_1", node="db_g3"}'
        values: "0x155 2x144"
      - series: 'node_voting{job="service", region="west", instance="d1", container="app_cp_1", node="db_g1"}'
        values: "0x300"
      - series: 'node_voting{job="service", region="west", instance="d1", container="app_cp_1", node="db_g2"}'
        values: "0x300"
      - series: 'node_voting{job="service", region="west", instance="d1", container="app_cp_1", node="db_g3"}'
        values: "0x300"
      - series: 'circuit_breaker_state{job="service", region="west", instance="d1", container="app_cp_1", node="db_g1"}'
        values: "0x300"
      - series: 'circuit_breaker_state{job="service", region="west", instance="d1", container="app_cp_1", node="db_g2"}'
        values: "0x300"
      - series: 'circuit_breaker_state{job="service", region="west", instance="d1", container="app_cp_1", node="db_g3"}'
        values: "0x300"
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"Quorum.*|NodeNotVoting|.*Region.*", alertstate="firing"}', eval_time: 10m45s}
      - expr: ALERTS{alertname=~"Quorum.*|NodeNotVoting|.*Region.*", alertstate="firing"}
        eval_time: 11m30s
        exp_samples:
          - labels: 'ALERTS{alertname="QuorumAtRisk", alertstate="firing", region="east", severity="warning"}'
            value: 1
      - expr: ALERTS{alertname=~"Quorum.*|NodeNotVoting|.*Region.*", alertstate="firing"}
        eval_time: 14m
        exp_samples:
          - labels: 'ALERTS{alertname="QuorumLost", alertstate="firing", region="east", severity="critical"}'
            value: 1

  # A switchover: east is fenced at 1m, and west serves from 1m20s.
  - name: the service moves from one region to the other
    interval: 5s
    input_series:
      - series: 'node_voting{job="service", region="east", instance="a1", container="app_cp_1", node="db_g1"}'
        values: "1x11 0x60"
      - series: 'circuit_breaker_state{job="service", region="east", instance="a1", container="app_cp_1", node="db_g1"}'
        values: "0x72"
      - series: 'node_voting{job="service", region="west", instance="d1", container="app_cp_1", node="db_g1"}'
        values: "0x15 1x56"
      - series: 'circuit_breaker_state{job="service", region="west", instance="d1", container="app_cp_1", node="db_g1"}'
        values: "0x72"
      - {series: 'region_peer_epoch{job="service", region="east", instance="a1"}', values: "0x15 2x56"}
      - {series: 'region_peer_epoch{job="service", region="west", instance="d1"}', values: "1x72"}
      - {series: 'region_settled{job="service", region="west", instance="d1"}', values: "1x15 0x20 1x36"}
      - {series: 'data_staleness_ms{job="service", region="west", zone="d", node="db_g1"}', values: "_x18 900x54"}
      - {series: 'region_replication_lag_seconds{job="service", region="west", node="db_g1"}', values: "1x15 _x56"}
      - {series: 'region_replication_lag_seconds{job="service", region="east", node="db_g1"}', values: "_x20 1x51"}
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing", alertname!~"Watchdog|JobMissing"}[5m50s])'
        eval_time: 5m50s

  - name: two regions are active, then both detect the same epoch and stop serving
    interval: 5s
    input_series:
      - {series: 'node_voting{job="service", region="east", instance="a1", node="db_g1"}', values: "1x23 0x60"}
      - {series: 'node_voting{job="service", region="west", instance="d1", node="db_g1"}', values: "0x11 1x11 0x60"}
      - {series: 'region_peer_epoch{job="service", region="east", instance="a1"}', values: "0x23 2x60"}
      - {series: 'region_peer_epoch{job="service", region="west", instance="d1"}', values: "1x23 2x60"}
    promql_expr_test:
      - expr: ALERTS{alertname=~".*Region.*", alertstate="firing"}
        eval_time: 1m45s
        exp_samples:
          - {labels: 'ALERTS{alertname="TwoRegionsServe", alertstate="firing", severity="critical"}', value: 1}
      - expr: ALERTS{alertname=~".*Region.*", alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="NoRegionServes", alertstate="firing", severity="critical"}', value: 1}
          - labels: 'ALERTS{alertname="TwoRegionsAtOneEpoch", alertstate="firing", epoch="2", severity="critical"}'
            value: 1

  - name: NaN samples fire no alert
    interval: 15s
    input_series:
      - {series: 'node_voting{job="service", region="east", node="db_g1"}', values: "1x12"}
      - series: 'data_staleness_ms{job="service", region="east", zone="a", node="db_g1"}'
        values: "NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN"
      - series: 'region_replication_lag_seconds{job="service", region="east", node="db_g1"}'
        values: "NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN"
      - series: 'region_replication_link_up{job="service", region="east", node="db_g1"}'
        values: "NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN"
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", alertname!="Watchdog"}', eval_time: 2m45s}

  - name: a whole region is lost; RegionUnseen fires first, so that it can inhibit the other alerts
    interval: 5s
    input_series:
      - {series: 'up{job="host", region="east", zone="a", instance="a1"}', values: "1x11 0x60"}
      - {series: 'up{job="host", region="east", zone="b", instance="b1"}', values: "1x11 0x60"}
      - {series: 'up{job="host", region="west", zone="d", instance="d1"}', values: "1x72"}
      - {series: 'up{job="host", instance="ops1"}', values: "0x72"}
      - {series: 'probe_success{job="edge_probe", region="east", instance="a1", mode="cp"}', values: "1x11 0x60"}
      - {series: 'probe_success{job="edge_probe", region="west", instance="d1", mode="cp"}', values: "0x30 1x41"}
      - series: 'probe_http_status_code{job="edge_probe", region="east", zone="a", instance="a1", mode="cp"}'
        values: "200x11 0x60"
      - series: 'probe_http_status_code{job="edge_probe", region="west", zone="d", instance="d1", mode="cp"}'
        values: "503x30 200x41"
    promql_expr_test:
      - expr: ALERTS{alertname=~"RegionUnseen|HostDown|ServiceDown|EdgeDown", alertstate="firing", region!=""}
        eval_time: 1m30s
        exp_samples:
          - labels: 'ALERTS{alertname="RegionUnseen", alertstate="firing", region="east", severity="critical"}'
            value: 1
      - expr: ALERTS{alertname="ServiceDown", alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="ServiceDown", alertstate="firing", mode="cp", severity="critical"}', value: 1}
      - {expr: 'ALERTS{alertname="ServiceDown", alertstate="firing"}', eval_time: 3m}
      - expr: count by (alertname) (ALERTS{alertname=~"HostDown|EdgeDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{alertname="HostDown"}', value: 3}, {labels: '{alertname="EdgeDown"}', value: 1}]

  # The counter rose between scrapes in zone a, before a new process's first scrape in zone b, and long ago in zone c.
  - name: two values under one version
    interval: 1m
    input_series:
      - {series: 'ap_two_values_total{job="service", region="east", zone="a", node="db_g2"}', values: "0x90 1x60"}
      - {series: 'ap_two_values_total{job="service", region="east", zone="b", node="db_g2"}', values: "_x90 1x60"}
      - {series: 'ap_two_values_total{job="service", region="east", zone="c", node="db_g2"}', values: "3x150"}
    promql_expr_test:
      - expr: count by (zone) (ALERTS{alertname="TwoValuesOneVersion", alertstate="firing"})
        eval_time: 100m
        exp_samples: [{labels: '{zone="a"}', value: 1}, {labels: '{zone="b"}', value: 1}]

  - name: a promotion does not settle, the standby lags, and then there is no standby
    interval: 1m
    input_series:
      - {series: 'region_settled{job="service", region="east", instance="a1"}', values: "0x40"}
      - {series: 'region_settled{job="service", region="west", instance="d1"}', values: "1x40"}
      - {series: 'region_replication_lag_seconds{job="service", region="west", node="db_g1"}', values: "1x10 61+60x30"}
      - {series: 'region_replication_link_up{job="service", region="west", node="db_g1"}', values: "1x10 0x90"}
    promql_expr_test:
      - expr: ALERTS{alertname=~"RegionNotSettled|StandbyBehind|NoStandby", alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - labels: 'ALERTS{alertname="RegionNotSettled", alertstate="firing", region="east", severity="warning"}'
            value: 1
          - labels: >-
              ALERTS{alertname="StandbyBehind", alertstate="firing", region="west", node="db_g1", severity="warning"}
            value: 1
      - expr: ALERTS{alertname="NoStandby", alertstate="firing"}
        eval_time: 75m
        exp_samples: [{labels: 'ALERTS{alertname="NoStandby", alertstate="firing", severity="warning"}', value: 1}]

  - name: automatic failover is refused, then happens, and the isolated region has no lease
    interval: 1m
    input_series:
      - {series: 'failover_state{job="service", region="west", state="armed"}', values: "1x4 0x70"}
      - {series: 'failover_state{job="service", region="west", state="refused"}', values: "0x4 1x4 0x65"}
      - {series: 'failover_state{job="service", region="west", state="failed_over"}', values: "0x9 1x65"}
      - {series: 'failover_lease_seconds{job="service", region="east"}', values: "5x4 0x70"}
      - {series: 'failover_lease_seconds{job="service", region="west"}', values: "0x9 5x65"}
      - {series: 'node_voting{job="service", region="east", node="db_g1"}', values: "1x75"}
      - {series: 'node_voting{job="service", region="west", node="db_g1"}', values: "0x9 1x65"}
    promql_expr_test:
      - expr: &automatic >-
          sum by (alertname) (ALERTS{alertstate="firing", alertname=~"Fail.*|LeaseExpired|TwoRegionsServe"})
        eval_time: 4m
      - expr: *automatic
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="FailoverRefused"}', value: 1}
          - {labels: '{alertname="LeaseExpired"}', value: 1}
      - expr: *automatic
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="FailedOver"}', value: 1}
          - {labels: '{alertname="FailoverNotArmed"}', value: 1}
          - {labels: '{alertname="LeaseExpired"}', value: 1}

  - name: simple threshold alerts for a node, a zone and a host
    interval: 15s
    input_series:
      - series: 'log_bytes_waiting{job="service", region="east", zone="a", instance="a1", container="app_cp_1"}'
        values: "1048600x60"
      - series: 'log_bytes_waiting{job="service", region="east", zone="a", instance="a1", container="app_cp_2"}'
        values: "90000x60"
      - {series: 'redis_up{job="redis", region="east", zone="b", instance="b1", node="db_g2"}', values: "1x3 0x57"}
      - {series: 'redis_up{job="redis", region="east", zone="a", instance="a1", node="db_g1"}', values: "1x3 0 0 1x55"}
      - series: 'redis_memory_used_bytes{job="redis", region="east", zone="a", instance="a1", node="db_g1"}'
        values: "90x60"
      - series: 'redis_memory_max_bytes{job="redis", region="east", zone="a", instance="a1", node="db_g1"}'
        values: "100x60"
      - series: 'redis_memory_used_bytes{job="redis", region="east", zone="c", instance="c1", node="db_g3"}'
        values: "90x60"
      - series: 'redis_memory_max_bytes{job="redis", region="east", zone="c", instance="c1", node="db_g3"}'
        values: "0x60"
      - series: 'redis_aof_last_write_status{job="redis", region="east", zone="a", instance="a1", node="db_g1"}'
        values: "0x60"
      - {series: 'ap_parked_entries{job="service", region="east", zone="c"}', values: "2x60"}
      - {series: 'node_clock_good{job="service", region="east", instance="a1", node="db_g3"}', values: "0x60"}
      - series: 'node_systemd_unit_state{job="host", instance="a1", name="rsyslog.service", state="failed"}'
        values: "1x60"
      - series: 'node_systemd_unit_state{job="host", instance="a1", name="docker.service", state="failed"}'
        values: "0x60"
      - {series: 'node_timex_sync_status{job="host", instance="a1"}', values: "1x60"}
      - {series: 'node_timex_sync_status{job="host", instance="b1"}', values: "0x60"}
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/srv"}'
        values: "14x60"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/srv"}'
        values: "100x60"
      - {series: 'up{job="edge", region="east", zone="a", instance="a1"}', values: "0x60"}
      - {series: 'app_requests_total{job="service", region="west", mode="cp", status="fenced"}', values: "0+30x60"}
      - {series: 'node_voting{job="service", region="east", instance="a1", node="db_g1"}', values: "1x60"}
      - {series: 'node_voting{job="service", region="east", instance="a1", node="db_g2"}', values: "0x60"}
      - {series: 'node_voting{job="service", region="east", instance="a1", node="db_g3"}', values: "1x60"}
      - series: 'haproxy_backend_active_servers{job="edge", region="east", zone="a", instance="a1", proxy="cp_zone"}'
        values: "0x60"
      - series: 'haproxy_backend_active_servers{job="edge", region="east", zone="a", instance="a1", proxy="ap_zone"}'
        values: "2x60"
      - series: 'haproxy_backend_active_servers{job="edge", region="west", zone="d", instance="d1", proxy="cp_zone"}'
        values: "0x60"
    promql_expr_test:
      - expr: sum by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|NoStandby|Quorum.*"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="LogBlocked"}', value: 1}
          - {labels: '{alertname="NodeDown"}', value: 1}
          - {labels: '{alertname="NodeMemoryNearlyFull"}', value: 1}
          - {labels: '{alertname="NodeDiskWriteFailed"}', value: 1}
          - {labels: '{alertname="EntriesOfTheFuture"}', value: 1}
          - {labels: '{alertname="NodeClockWrong"}', value: 1}
          - {labels: '{alertname="UnitFailed"}', value: 1}
          - {labels: '{alertname="HostClockNotKept"}', value: 1}
          - {labels: '{alertname="DiskNearlyFull"}', value: 1}
          - {labels: '{alertname="TargetDown"}', value: 1}
          - {labels: '{alertname="ClientsUseClosedRegion"}', value: 1}
          - {labels: '{alertname="NodeNotVoting"}', value: 1}
          - {labels: '{alertname="ZoneNotReady"}', value: 1}
          - {labels: '{alertname="JobMissing"}', value: 5}

  - name: repeated handovers raise ZoneSlow, and a single short one does not
    interval: 1m
    input_series:
      - series: 'haproxy_backend_active_servers{job="edge", zone="a", proxy="cp_faster_zones"}'
        values: "2x3 0 2x3 0 1x3"
      - {series: 'haproxy_backend_active_servers{job="edge", zone="b", proxy="ap_faster_zones"}', values: "2x2 0x10"}
    promql_expr_test:
      - expr: sum by (zone) (ALERTS{alertstate="firing", alertname="ZoneSlow"})
        eval_time: 11m
        exp_samples:
          - {labels: '{zone="a"}', value: 1}

  - name: both modes together nearly fill one edge
    interval: 1m
    input_series:
      - {series: 'haproxy_frontend_current_sessions{job="edge", instance="a1", proxy="cp"}', values: "2000x9"}
      - {series: 'haproxy_frontend_current_sessions{job="edge", instance="a1", proxy="ap"}', values: "1300x9"}
      - {series: 'haproxy_frontend_limit_sessions{job="edge", instance="a1", proxy="cp"}', values: "4000x9"}
      - {series: 'haproxy_frontend_limit_sessions{job="edge", instance="a1", proxy="ap"}', values: "4000x9"}
      - {series: 'haproxy_frontend_current_sessions{job="edge", instance="b1", proxy="cp"}', values: "3100x9"}
      - {series: 'haproxy_frontend_limit_sessions{job="edge", instance="b1", proxy="cp"}', values: "4000x9"}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="EdgeNearlyFull", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{instance="a1"}', value: 1}

  - name: one node is damaged, one is never verified, and a replica needs no verification
    interval: 1m
    input_series:
      - {series: 'node_damaged{job="service", region="east", node="db_g1"}', values: "0x4 1x60"}
      - {series: 'node_voting{job="service", region="east", node="db_g1"}', values: "1x65"}
      - {series: 'node_voting{job="service", region="east", node="db_g2"}', values: "1x65"}
      - {series: 'node_voting{job="service", region="west", node="db_g2"}', values: "0x65"}
      - {series: 'node_verified_timestamp_seconds{job="service", region="east", node="db_g1"}', values: "-43200x65"}
      - {series: 'node_verified_timestamp_seconds{job="service", region="east", node="db_g2"}', values: "-90000x65"}
      - {series: 'node_verified_timestamp_seconds{job="service", region="west", node="db_g2"}', values: "-90000x65"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"NodeDamaged|NodeNotVerified", alertstate="firing"}', eval_time: 4m}
      - expr: sum by (alertname, region, node) (ALERTS{alertname=~"NodeDamaged|NodeNotVerified", alertstate="firing"})
        eval_time: 62m
        exp_samples:
          - {labels: '{alertname="NodeDamaged", region="east", node="db_g1"}', value: 1}
          - {labels: '{alertname="NodeNotVerified", region="east", node="db_g2"}', value: 1}

  - name: no name server answers, and monitoring itself is broken
    interval: 15s
    input_series:
      - {series: 'probe_success{job="dns", instance="ops1"}', values: "0x60"}
      - {series: 'probe_success{job="dns", instance="d1"}', values: "1x4 0x56"}
      - {series: 'prometheus_config_last_reload_successful{job="prometheus", instance="ops1"}', values: "0x60"}
      - series: 'prometheus_config_last_reload_successful{job="prometheus", instance="d1"}'
        values: "1 0 1 0 1 0 1x54"
      - {series: 'node_textfile_scrape_error{job="host", instance="a1"}', values: "1x60"}
    promql_expr_test:
      - expr: >-
          count by (alertname, instance) (ALERTS{alertname=~"PublicNamesGone|MonitoringBroken", alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="PublicNamesGone"}', value: 1}
          - {labels: '{alertname="MonitoringBroken", instance="ops1"}', value: 1}
          - {labels: '{alertname="MonitoringBroken", instance="a1"}', value: 1}

  - name: Prometheus itself was just started and has not scraped anything yet
    interval: 5s
    input_series:
      - {series: 'up{job="host", region="east", instance="a1"}', values: "_x6 1x40"}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", alertname!="Watchdog"}', eval_time: 3m}
      - expr: ALERTS{alertname="Watchdog", alertstate="firing"}
        eval_time: 0s
        exp_samples: [{labels: 'ALERTS{alertname="Watchdog", alertstate="firing", severity="none"}', value: 1}]

  # a1: the AOF grows to a third of the disk and is rewritten every two hours; at its peak 23 % are free.
  # b1: free space falls by 6 % of the disk per hour. c1: the same, starting from 90 % free.
  - name: disk forecasts distinguish AOF rewrite cycles from steady growth
    interval: 5m
    input_series:
      - series: node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/srv"}
        values: "55-1.4x11 55-1.4x23 55-1.4x23 55-1.4x23 55-1.4x23"
      - series: 'node_filesystem_avail_bytes{job="host", instance="b1", fstype="ext4", mountpoint="/srv"}'
        values: "58-0.5x85"
      - series: 'node_filesystem_avail_bytes{job="host", instance="c1", fstype="ext4", mountpoint="/srv"}'
        values: "90-0.5x85"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/srv"}'
        values: "100x90"
      - series: 'node_filesystem_size_bytes{job="host", instance="b1", fstype="ext4", mountpoint="/srv"}'
        values: "100x90"
      - series: 'node_filesystem_size_bytes{job="host", instance="c1", fstype="ext4", mountpoint="/srv"}'
        values: "100x90"
    promql_expr_test:
      - expr: count by (alertname, instance) (count_over_time(ALERTS{alertname=~"Disk.*", alertstate="firing"}[7h]))
        eval_time: 7h
        exp_samples: [{labels: '{alertname="DiskFills", instance="b1"}', value: 1}]

  - name: alerts for backups, drills, certificates, DNS and logs
    interval: 1m
    input_series:
      - {series: 'up{job="redis", region="east", zone="a", instance="a1", node="db_g1"}', values: "1x130"}
      - {series: 'up{job="redis", region="east", zone="b", instance="b1", node="db_g2"}', values: "1x130"}
      - {series: 'up{job="redis", region="east", zone="c", instance="c1", node="db_g3"}', values: "1x130"}
      # e1 has left the region.
      - series: >-
          holdfast_backup_last_success_timestamp_seconds{job="host", region="east", zone="e", instance="e1",
          node="db_g5"}
        values: "600x10 _x120"
      - series: >-
          holdfast_backup_verified_restore_last_success_timestamp_seconds{job="host", instance="ops1", host="e1",
          node="db_g5"}
        values: "-700000x130"
      - {series: 'holdfast_logs_last_line_timestamp_seconds{job="host", instance="ops1", host="e1"}', values: "0x130"}
      # a1 keeps taking backups; b1's metrics file vanishes after its last backup at 10m; c1 never had a backup.
      - series: >-
          holdfast_backup_last_success_timestamp_seconds{job="host", region="east", zone="a", instance="a1",
          node="db_g1"}
        values: "-700+60x130"
      - series: >-
          holdfast_backup_last_success_timestamp_seconds{job="host", region="east", zone="b", instance="b1",
          node="db_g2"}
        values: "600x10 _x120"
      - series: >-
          holdfast_backup_verified_restore_last_success_timestamp_seconds{job="host", instance="ops1", host="a1",
          node="db_g1"}
        values: "-600000x130"
      - series: >-
          holdfast_backup_verified_restore_last_success_timestamp_seconds{job="host", instance="ops1", host="b1",
          node="db_g2"}
        values: "-700000x130"
      - series: 'holdfast_backup_retention_last_success_timestamp_seconds{job="host", instance="ops1", host="a1"}'
        values: "-100000x130"
      - series: 'holdfast_backup_check_last_success_timestamp_seconds{job="host", instance="ops1", host="b1"}'
        values: "-200000x130"
      - series: 'holdfast_drill_last_success_timestamp_seconds{job="host", instance="ops1", runbook="dr_failover"}'
        values: "-7950000x130"
      - series: 'holdfast_logs_last_line_timestamp_seconds{job="host", instance="ops1", host="a1"}'
        values: "0+60x130"
      - {series: 'holdfast_logs_last_line_timestamp_seconds{job="host", instance="ops1", host="b1"}', values: "0x130"}
      - series: 'probe_ssl_earliest_cert_expiry{job="edge_probe", region="east", zone="a", instance="a1", port="5001"}'
        values: "2000000x130"
      - series: 'probe_ssl_earliest_cert_expiry{job="tls", region="east", zone="a", instance="a1", port="6379"}'
        values: "1600000x130"
      - series: 'probe_ssl_earliest_cert_expiry{job="tls", region="east", zone="b", instance="b1", port="6379"}'
        values: "600000x130"
      - series: 'probe_ssl_earliest_cert_expiry{job="tls", instance="c1", port="5001", certificate="given"}'
        values: "-1x130"
      - {series: 'probe_success{job="dns", instance="ops1"}', values: "1x130"}
      - {series: 'probe_success{job="dns", instance="d1"}', values: "0x130"}
      - {series: 'probe_dns_serial{job="dns", instance="ops1"}', values: "2x130"}
      - {series: 'probe_dns_serial{job="dns", instance="d1"}', values: "3x130"}
    promql_expr_test:
      - expr: >-
          count by (alertname, node, host, instance, port, certificate) (ALERTS{alertstate="firing",
          alertname!~"Watchdog|JobMissing|NoStandby"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="BackupTooOld", instance="b1", node="db_g2"}', value: 1}
          - {labels: '{alertname="BackupMissing", instance="c1", node="db_g3"}', value: 1}
          - {labels: '{alertname="RestoreNotVerified", host="b1", node="db_g2"}', value: 1}
          - {labels: '{alertname="BackupsNotTended", host="b1"}', value: 1}
          - {labels: '{alertname="LogsNotArriving", host="b1"}', value: 1}
          - {labels: '{alertname="CertificateEnds", instance="a1", port="6379"}', value: 1}
          - {labels: '{alertname="CertificateEnds", instance="b1", port="6379"}', value: 1}
          - {labels: '{alertname="CertificateEndsThisWeek", instance="b1", port="6379"}', value: 1}
          - {labels: '{alertname="CertificateEnds", instance="c1", port="5001", certificate="given"}', value: 1}
          - {labels: '{alertname="CertificateEndsThisWeek", instance="c1", port="5001", certificate="given"}', value: 1}
          - {labels: '{alertname="NameServerDown", instance="d1"}', value: 1}
          - {labels: '{alertname="NameServersDisagree"}', value: 1}
          - {labels: '{alertname="DrillOverdue"}', value: 1}

  - name: a nearly full file system is critical only if Holdfast needs it
    interval: 1m
    input_series:
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/mnt/volume-1"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/mnt/volume-1"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var/lib/docker"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var/lib/docker"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var/log/holdfast"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/var/log/holdfast"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/boot"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/boot"}'
        values: "100x8"
      - series: 'node_filesystem_avail_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/mnt/volume"}'
        values: "13x8"
      - series: 'node_filesystem_size_bytes{job="host", instance="a1", fstype="ext4", mountpoint="/mnt/volume"}'
        values: "100x8"
    promql_expr_test:
      - expr: count by (alertname, severity, mountpoint) (ALERTS{alertname=~".*Disk.*", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="DiskNearlyFull", severity="critical", mountpoint="/"}', value: 1}
          - {labels: '{alertname="DiskNearlyFull", severity="critical", mountpoint="/mnt/volume-1"}', value: 1}
          - {labels: '{alertname="DiskNearlyFull", severity="critical", mountpoint="/var"}', value: 1}
          - {labels: '{alertname="DiskNearlyFull", severity="critical", mountpoint="/var/lib/docker"}', value: 1}
          - {labels: '{alertname="DiskNearlyFull", severity="critical", mountpoint="/var/log/holdfast"}', value: 1}
          - {labels: '{alertname="OtherDiskNearlyFull", severity="warning", mountpoint="/boot"}', value: 1}
          - {labels: '{alertname="OtherDiskNearlyFull", severity="warning", mountpoint="/mnt/volume"}', value: 1}

  - name: the Alertmanagers are partitioned; later one of them stops, which is not a split
    interval: 1m
    input_series:
      - {series: 'up{job="prometheus", instance="ops1"}', values: "1x30"}
      - {series: 'up{job="alertmanager", instance="ops1"}', values: "1x30"}
      - {series: 'up{job="alertmanager", instance="d1"}', values: "1x25 0x4"}
      - {series: 'alertmanager_cluster_members{job="alertmanager", instance="ops1"}', values: "2x11 1x18"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="AlertmanagerClusterSplit"}', eval_time: 11m}
      - expr: count by (instance) (ALERTS{alertname="AlertmanagerClusterSplit", alertstate="firing"})
        eval_time: 24m
        exp_samples: [{labels: '{instance="ops1"}', value: 1}]
      - {expr: 'ALERTS{alertname="AlertmanagerClusterSplit"}', eval_time: 28m}

  - name: a missing Alertmanager is reported on Holdfast's own Prometheus
    interval: 1m
    input_series:
      - {series: 'up{job="prometheus", instance="ops1"}', values: "1x8"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="JobMissing", job="alertmanager", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: "{}", value: 1}]

  - name: an upgrade adds part_of to a counter that was raised long ago
    interval: 1m
    input_series:
      - series: 'ap_two_values_total{part_of="none yet", job="service", region="east", zone="a", node="db_g2"}'
        values: "3x70"
      - {series: 'ap_two_values_total{job="service", region="east", zone="a", node="db_g2"}', values: "_x70 3x5"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="TwoValuesOneVersion"}', eval_time: 74m}

  - name: other targets of a shared Prometheus are in trouble
    interval: 1m
    input_series:
      - {series: 'up{part_of="shop", job="shop", instance="shop1"}', values: "0x20"}
      - {series: 'up{part_of="shop", job="host", region="east", instance="shop1"}', values: "0x20"}
      - {series: 'redis_up{part_of="shop", job="redis", instance="cache1"}', values: "0x20"}
      - {series: 'probe_ssl_earliest_cert_expiry{part_of="shop", job="websites", instance="shop1"}', values: "3600x20"}
      - series: 'prometheus_config_last_reload_successful{part_of="shop", job="prometheus", instance="own"}'
        values: "0x20"
    promql_expr_test:
      - {expr: 'ALERTS{alertname!~"Watchdog|JobMissing|NoStandby|DrillOverdue"}', eval_time: 15m}
      - {expr: 'ALERTS{alertname="JobMissing", job="alertmanager"}', eval_time: 15m}

  - name: a day without a node or its host pages; a node that came back once, or that is new, does not
    interval: 4m
    input_series:
      - {series: 'up{job="redis", region="east", zone="a", instance="a1", node="db_g1"}', values: "1x370"}
      - {series: 'redis_up{job="redis", region="east", zone="a", instance="a1", node="db_g1"}', values: "1 0x370"}
      - {series: 'up{job="redis", region="east", zone="b", instance="b1", node="db_g2"}', values: "1 0x370"}
      - {series: 'redis_up{job="redis", region="east", zone="b", instance="b1", node="db_g2"}', values: "1 stale"}
      - {series: 'up{job="redis", region="west", zone="d", instance="d1", node="db_g1"}', values: "1x370"}
      - {series: 'redis_up{job="redis", region="west", zone="d", instance="d1", node="db_g1"}', values: "0x200 1 0x170"}
      - {series: 'up{job="redis", region="west", zone="d", instance="d1", node="db_g4"}', values: "_x300 0x70"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="NodeDownForADay", alertstate="firing"}', eval_time: 24h}
      - expr: count by (severity, host, instance, node) (ALERTS{alertname="NodeDownForADay", alertstate="firing"})
        eval_time: 24h12m
        exp_samples:
          - {labels: '{severity="critical", host="a1", node="db_g1"}', value: 1}
          - {labels: '{severity="critical", host="b1", node="db_g2"}', value: 1}

  - name: memory at 95 % pages; 94 % and a short burst do not
    interval: 1m
    input_series:
      - {series: 'redis_memory_used_bytes{job="redis", node="db_g1"}', values: "95x10"}
      - {series: 'redis_memory_used_bytes{job="redis", node="db_g2"}', values: "94x10"}
      - {series: 'redis_memory_used_bytes{job="redis", node="db_g3"}', values: "50x5 99x4"}
      - {series: 'redis_memory_max_bytes{job="redis", node="db_g1"}', values: "100x10"}
      - {series: 'redis_memory_max_bytes{job="redis", node="db_g2"}', values: "100x10"}
      - {series: 'redis_memory_max_bytes{job="redis", node="db_g3"}', values: "100x10"}
    promql_expr_test:
      - expr: count by (severity, node) (ALERTS{alertname="NodeMemoryCritical", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{severity="critical", node="db_g1"}', value: 1}]

  - name: updates wait for nine and seven days, reboots for 33 and 31; upkeep has never run in 15 days, then succeeds
    interval: 1m
    input_series:
      - series: 'holdfast_image_updates_pending_since_timestamp_seconds{instance="a1", image="app"}'
        values: "-777600x20"
      - series: 'holdfast_image_updates_pending_since_timestamp_seconds{instance="b1", image="app"}'
        values: "-100x20"
      - series: 'holdfast_image_updates_pending_since_timestamp_seconds{instance="a1", image="edge"}'
        values: "-604800x20"
      - {series: 'holdfast_reboot_pending_since_timestamp_seconds{instance="a1"}', values: "-2851200x20"}
      - {series: 'holdfast_reboot_pending_since_timestamp_seconds{instance="b1"}', values: "-2678400x20"}
      - {series: 'holdfast_upkeep_expected_since_timestamp_seconds{instance="a1"}', values: "-1296000x20"}
      - {series: 'holdfast_upkeep_expected_since_timestamp_seconds{instance="replaced"}', values: "-100x20"}
      - {series: 'holdfast_upkeep_last_success_timestamp_seconds{instance="a1"}', values: "_x15 900x5"}
    promql_expr_test:
      - expr: >-
          count by (alertname, image, instance) (ALERTS{alertname=~"ImageUpdatesPending|RebootPending|UpkeepOverdue",
          alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="ImageUpdatesPending", image="app"}', value: 1}
          - {labels: '{alertname="RebootPending", instance="a1"}', value: 1}
          - {labels: '{alertname="UpkeepOverdue"}', value: 1}
      - {expr: 'ALERTS{alertname="UpkeepOverdue"}', eval_time: 17m}

  - name: hosts differ for good, or for one inspection; another's inspection stops
    interval: 1m
    input_series:
      - {series: 'holdfast_host_differences{instance="a1", level="critical", differences="AOF"}', values: "2x10"}
      - {series: 'holdfast_host_differences{instance="b1", level="warning", differences="unit"}', values: "1x10"}
      - {series: 'holdfast_host_differences{instance="c1", level="warning", differences="unit"}', values: "1x2 stale"}
      - {series: 'holdfast_host_inspection_timestamp_seconds{instance="c1"}', values: "0x2 180x2 360x2 540x2"}
      - {series: 'holdfast_host_inspection_timestamp_seconds{instance="d1"}', values: "0x10"}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertname=~"HostDrift|HostDriftCritical", alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="HostDriftCritical", instance="a1"}', value: 1}
          - {labels: '{alertname="HostDrift", instance="b1"}', value: 1}
          - {labels: '{alertname="HostDrift", instance="d1"}', value: 1}
      - {expr: 'ALERTS{instance="c1", alertname="HostDrift", alertstate="firing"}', eval_time: 5m}

  - name: upkeep last succeeded 15 days ago
    interval: 1m
    input_series:
      - {series: 'holdfast_upkeep_last_success_timestamp_seconds{instance="a1"}', values: "-1296000x20"}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="UpkeepOverdue", alertstate="firing"})'
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
