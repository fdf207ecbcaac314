# Who watches. As in all.yml, an inventory's own values win.
monitoring_bind_address: "{{ ansible_host }}"
# The command `holdfast health`; a zone's host has a whole one.
monitoring_health_image: "{{ images_locked.app | default('') if monitoring_readers and inventory_hostname not in groups.zones else '' }}"

# Whose audit logs are collected here.
logs_bind_address: "{{ ansible_host }}"
logs_senders: "{{ lookup('topology', 'log_senders', monitor=inventory_hostname, collectors=logs_monitors, fallback=logs_fallback_monitor) }}"
logs_collector_pki_roles: "{{ [{'role': 'logs', 'tasks_from': 'collect'}] if monitors_there else [] }}"

# Parts of firewall_openings of every host that is a monitor: people, the other monitor, and the hosts that send their logs.
monitoring_openings: "{{ monitoring_ways_in + (logs_openings if logs_senders else []) if monitors_there else [] }}"
monitoring_ways_in:
  - {name: monitoring, ports: [9090, 9093], from: "{{ firewall_admin_networks + exporters_monitors | map(attribute='address') | list }}"}
  - {name: monitoring_readers, ports: [9090], from: "{{ lookup('topology', 'addresses', names=groups.zones) | map(attribute='address') + ['containers'] }}"}
  - {name: monitoring_cluster, ports: [9094], from: "{{ exporters_monitors | map(attribute='address') | list }}"}
logs_openings:
  - {name: logs, ports: ["{{ logs_port | int }}"], from: "{{ lookup('topology', 'addresses', names=logs_senders) | map(attribute='address') | list }}"}
