# The topology summary that preflight and `holdfast-deploy site` print, as lists of lines.
shape_backup_minutes: "{{ lookup('ansible.builtin.vars', 'backup_aof_minutes', default=4) | int if backup_wanted | bool else 0 }}"
shape_endpoints: >-
  {{ load_balancer_names or (['cp.' ~ public_domain, 'ap.' ~ public_domain] if public_domain else drill_edge_addresses) }}
shape_layout: >-
  {{ lookup('topology', 'table', regions=regions, monitors=monitors_there, backup_server=backup_server_wanted | bool,
            witness=witness_host if witness_wanted | bool else '')
     + ['', 'Clients connect to ' ~ shape_endpoints | join(', ')
            ~ ' on ports ' ~ client_ports.cp ~ ' (CP) and ' ~ client_ports.ap ~ ' (AP).']
     + lookup('topology', 'risks', regions=regions, active=region_active_at_first, backup_minutes=shape_backup_minutes,
              backup_risk=lookup('recovery_kit', 'site').risk, stretched=zone_round_trip_ms | int > 0) }}
shape_summary: >-
  {{ shape_layout + ['', 'You can add a standby region or an operations host at any time. To add or remove zones, use the runbook change_zones.'] }}

# Settings that follow from the order of the hosts or from the directory's name, unless the inventory pins them.
shape_unpinned: >-
  {{ (['  main_region: ' ~ main_region_assumed] if main_region is undefined and regions | length > 1 and lookup('topology', 'is_derived') else [])
     + (['  production_state_dir: ' ~ kept_directory]
        if production_state_dir is undefined and evidence_directory.startswith(folder_state_directory ~ '/') else []) }}
# Whether alerts notify anyone. Without monitors, assume that they do if exporters_monitors names the user's own Prometheus.
shape_notifies: >-
  {{ hostvars[monitors_there | first].monitoring_receivers | default([], true) | length > 0 if monitors_there else exporters_monitors | length > 0 }}
shape_notify_fix: "{{ 'Set' if monitors_there else 'Put a host into the group monitors, and set' }} monitoring_receivers."
shape_ports_differ: >-
  {{ groups.zones | default([]) | map('extract', hostvars, 'verify_edge_ports') | unique | length > 1 }}
shape_advice: >-
  {{ (['Set these inventory variables, so that reordering the hosts or renaming the directory changes nothing:'] + shape_unpinned if shape_unpinned else [])
     + (['The CA is only on this machine. To share it through Git: holdfast-deploy move-state -i ' ~ inventory_dir | quote]
        if not state_in_inventory and pki_ca_file == ca_directory ~ '/ca.pem' else [])
     + ([] if shape_notifies else ['WARNING: nobody is notified of alerts. ' ~ shape_notify_fix ~ ' See docs/monitoring.md.'])
     + (['WARNING: edge_cp_port or edge_ap_port differs between zones. Set them for all.'] if shape_ports_differ else [])
     + q('copied_inventory', inventory_dir, kept_directory) | map('regex_replace', '^', 'WARNING: ') | list
     + (['given_groups is no longer read. You can remove it from the inventory.'] if given_groups is defined else []) }}
# When a runbook imports preflight, print only the layout: the runbook prints its own next step.
shape_lines: >-
  {{ shape_layout if lookup('ansible.builtin.env', 'HOLDFAST_RUN')
     else shape_summary + shape_advice + ['', 'To deploy, and after each edit of the inventory: holdfast-deploy site -i ' ~ inventory_dir | quote] }}

backup_kind: "{{ backup_repository.split(':') | first if backup_wanted | bool else '' }}"
backup_accesses: "{{ (groups.zones + groups.operations) | map('extract', hostvars) | map(attribute='backup_access', default={}) }}"
backup_keys_missing: >-
  {{ lookup('topology', 'missing_backup_keys', kind=backup_kind, access=backup_access | default({}), vault=q('ansible.builtin.varnames', '^vault_backup_')) }}
