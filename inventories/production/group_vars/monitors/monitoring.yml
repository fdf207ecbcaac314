# Alert receivers, in Alertmanager's own format: one named critical, which pages, and one named warning
# (docs/monitoring.md). Put !unsafe before a Go template, so that Ansible leaves it alone. Test them with:
# holdfast-deploy test_alert -i INVENTORY
#   monitoring_receivers:
#     - name: critical
#       pagerduty_configs: [{routing_key: "{{ vault_pagerduty_key }}"}]
#     - name: warning
#       slack_configs:
#         - api_url: "{{ vault_slack_url }}"
#           title: !unsafe '{{ .CommonLabels.region }}: {{ .Alerts | len }} alerts'
monitoring_receivers: []
# A dead man's switch outside your regions. It is called at least once a minute while alerting works, and pages when the
# calls stop.
monitoring_heartbeat_url: ""
