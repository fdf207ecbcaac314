# Defaults for the monitors. Inventory variables override them.
monitoring_bind_address: "{{ address }}"
monitoring_advertise_address: >-
  {{ public_address if lookup('topology', 'apart', names=monitors_there) else monitoring_bind_address }}
monitoring_public_addresses: "{{ lookup('topology', 'public_addresses', names=monitors_there) }}"
# The image that provides `holdfast health`. Zone hosts already have the full `holdfast` command.
monitoring_health_image: >-
  {{ images_locked.app | default('') if monitoring_readers and inventory_hostname not in groups.zones else '' }}

# The audit log collector, and the hosts that send to it.
logs_bind_address: "{{ address }}"
logs_senders: >-
  {{ lookup('topology', 'log_senders', monitor=inventory_hostname, collectors=logs_monitors,
  fallback=logs_fallback_monitor) }}
logs_collector_pki_roles: "{{ [{'role': 'logs', 'tasks_from': 'collect'}] if monitors_there else [] }}"

# Added to firewall_openings: access for operators, other monitors, and the hosts that query metrics or send logs.
monitoring_openings: "{{ monitoring_ways_in + (logs_openings if logs_senders else []) if monitors_there else [] }}"
monitoring_ways_in:
  - name: monitoring
    ports: [9090, 9093]
    from: "{{ firewall_admin_networks + exporters_monitors | map(attribute='address') | list }}"
  - name: monitoring_readers
    ports: [9090]
    from: >-
      {{ lookup('topology', 'addresses', names=groups.zones, source=inventory_hostname) | map(attribute='address')
      + ['containers'] }}
  - {name: monitoring_cluster, ports: [9094], from: "{{ exporters_monitors | map(attribute='address') | list }}"}
logs_openings:
  - name: logs
    ports: ["{{ logs_port | int }}"]
    from: >-
      {{ lookup('topology', 'addresses', names=logs_senders, source=inventory_hostname) | map(attribute='address')
      | list }}
