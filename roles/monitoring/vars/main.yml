__monitoring_ports: {prometheus: 9090, alertmanager: 9093, cluster: 9094}
__monitoring_link_address: "{{ monitoring_public_addresses[inventory_hostname] | default(monitoring_bind_address) }}"
# [name, password] of the operators' account, then of the hosts' account.
__monitoring_accounts: >-
  {{ [[monitoring_username, monitoring_password]]
  + ([[monitoring_readers.username, monitoring_readers.password]] if monitoring_readers else []) }}
__monitoring_wanted_packages:
  - prometheus
  - promtool
  - prometheus-alertmanager
  - prometheus-blackbox-exporter
  - apache2-utils
__monitoring_with_nodes: >-
  {{ monitoring_hosts | selectattr('nodes', 'defined') | selectattr('nodes') | map(attribute='name') | join(', ') }}
__monitoring_pages: "{{ lookup('ansible.builtin.file', role_path ~ '/files/dashboards.yml') | from_yaml }}"
__monitoring_settings:
  max_staleness_ms: "{{ monitoring_max_staleness_ms | int }}"
  latency_seconds: "{{ monitoring_latency_ms | int / 1000 }}"
  region_rpo_seconds: "{{ monitoring_rpo_seconds | int }}"
  backup_seconds: "{{ monitoring_backup_seconds | int }}"
  hosts_keep_time: "{{ monitoring_keeps_time | bool | int }}"
  receivers: "{{ monitoring_receivers | length }}"
  upkeep_seconds: "{{ monitoring_upkeep_days | int * 86400 }}"
  name_servers: "{{ monitoring_name_servers | length }}"
  regions: "{{ monitoring_hosts | map(attribute='region') | select | unique | length }}"
__monitoring_names: "{{ monitoring_receivers | map(attribute='name') | list }}"
# If only one of the two receivers is defined, it gets both severities.
__monitoring_receivers:
  critical: >-
    {{ 'critical' if 'critical' in __monitoring_names else 'warning' if 'warning' in __monitoring_names else 'nobody' }}
  warning: >-
    {{ 'warning' if 'warning' in __monitoring_names else 'critical' if 'critical' in __monitoring_names else 'nobody' }}
__monitoring_all_receivers: >-
  {{ [{'name': 'heartbeat', 'webhook_configs': [{'url': monitoring_heartbeat_url, 'send_resolved': false}]
  if monitoring_heartbeat_url else []}]
     + monitoring_receivers }}
# File name -> text of the message templates: ours, then the user's.
__monitoring_templates: >-
  {{ {'holdfast.tmpl': lookup('rendered', 'holdfast.tmpl.j2')}
  | combine(__monitoring_checked.templates) }}
# The daemons, in start order. A change to a `startup` file needs a restart; other files need only a reload.
__monitoring_daemons:
  - unit: prometheus-blackbox-exporter
    ready: http://127.0.0.1:9115/-/healthy
    startup: [/etc/default/prometheus-blackbox-exporter]
  - unit: prometheus-alertmanager
    ready: "https://{{ monitoring_bind_address }}:{{ __monitoring_ports.alertmanager }}/-/ready"
    # The cluster reads its CA only at startup.
    startup:
      - /etc/default/prometheus-alertmanager
      - /etc/holdfast/monitoring/cluster.yml
      - /etc/holdfast/exporters/ca.pem
  - unit: prometheus
    ready: "https://{{ monitoring_bind_address }}:{{ __monitoring_ports.prometheus }}/-/ready"
    startup: [/etc/default/prometheus]
# HAProxy exports 1,550 series. Scrape only those that rules and dashboards use.
__monitoring_edge_metrics:
  - haproxy_backend_active_servers
  - haproxy_backend_current_sessions
  - haproxy_backend_http_responses_total
  - haproxy_backend_status
  - haproxy_frontend_current_sessions
  - haproxy_frontend_http_responses_total
  - haproxy_frontend_limit_sessions
  - haproxy_process_current_connections
  - haproxy_process_max_connections
# The alerts that a drill must trigger. ServiceDown needs 30 seconds plus the next evaluation, so a short outage does
# not fire it.
__monitoring_awaited: >-
  {{ ([__monitoring_unseen] if monitoring_away else [])
  + (['ServiceDown'] if monitoring_outage_seconds | float > 90 else []) }}
__monitoring_unseen: "{{ 'RegionUnseen' if monitoring_link_cut | bool else 'RegionUnseen ' ~ monitoring_away }}"
