# The topology summary that preflight and `holdfast-deploy site` print, as lists of lines.
shape_backup_minutes: >-
  {{ lookup('ansible.builtin.vars', 'backup_aof_minutes', default=4) | int if backup_wanted | bool else 0 }}
shape_endpoints: >-
  {{ load_balancer_names
  or (['cp.' ~ public_domain, 'ap.' ~ public_domain] if public_domain else drill_edge_addresses) }}
shape_table: >-
  {{ lookup('topology', 'table', regions=regions, monitors=monitors_there, backup_server=backup_server_wanted | bool,
            witness=witness_host if witness_wanted | bool else '') }}
shape_clients: >-
  Clients connect to {{ shape_endpoints | join(', ') }}
  on ports {{ client_ports.cp }} (CP) and {{ client_ports.ap }} (AP).
shape_backup_risk: "{{ lookup('recovery_kit', 'site').risk }}"
shape_risks: >-
  {{ lookup('topology', 'risks', regions=regions, active=region_active_at_first, backup_minutes=shape_backup_minutes,
            backup_risk=shape_backup_risk, stretched=zone_round_trip_ms | int > 0) }}
shape_layout: "{{ shape_table + ['', shape_clients] + shape_risks }}"
shape_summary: >-
  {{ shape_layout + ['', 'You can add a standby region or an operations host at any time. To add or remove zones, use
  the runbook change_zones.'] }}

# For lib/holdfast_ops/derived/advice.py.
shape_regions_derived: "{{ lookup('topology', 'is_derived') }}"
shape_unpinned: "{{ lookup('derived', 'shape_unpinned') }}"
# Whether alerts notify anyone. Without monitors, assume that they do if exporters_monitors names the user's own
# Prometheus.
shape_notifies: >-
  {{ hostvars[monitors_there | first].monitoring_receivers | default([], true) | length > 0 if monitors_there
  else exporters_monitors | length > 0 }}
shape_copy_problems: "{{ q('copied_inventory', inventory_dir, kept_directory) }}"
shape_ports_differ: >-
  {{ groups.zones | default([]) | map('extract', hostvars, 'verify_edge_ports') | unique | length > 1 }}
shape_advice: "{{ lookup('derived', 'shape_advice') }}"
# When a runbook imports preflight, print only the layout: the runbook prints its own next step.
shape_lines: >-
  {{ shape_layout if lookup('ansible.builtin.env', 'HOLDFAST_RUN')
     else shape_summary + shape_advice + ['', shape_next_step] }}
shape_next_step: "To deploy, and after each edit of the inventory: holdfast-deploy site -i {{ inventory_dir | quote }}"

backup_kind: "{{ backup_repository.split(':') | first if backup_wanted | bool else '' }}"
backup_accesses: >-
  {{ (groups.zones + groups.operations) | map('extract', hostvars) | map(attribute='backup_access', default={}) }}
backup_keys_missing: >-
  {{ lookup('topology', 'missing_backup_keys', kind=backup_kind, access=backup_access | default({}),
  vault=q('ansible.builtin.varnames', '^vault_backup_')) }}
