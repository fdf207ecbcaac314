# Whether to deploy Prometheus and Alertmanager on the hosts in the group monitors. To use your own Prometheus, set this
# to false and exporters_monitors to its name and address (docs/monitoring.md).
monitoring_wanted: true
