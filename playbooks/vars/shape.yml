# What the inventory comes to, as lines for people: who runs what, what that does not survive, and how it grows.
shape_hosts: >-
  {%- set found = [['host', 'region', 'zone', 'runs']] -%}
  {%- for name in (groups.zones + groups.operations) | unique -%}
  {%- set runs = regions.values() | map(attribute='nodes') | flatten | selectattr('host', 'eq', name) | map(attribute='name') | list
                 + (['service', 'edge'] if name in groups.zones else []) + (['registry'] if name in groups.operations else [])
                 + (['backups of all'] if name in groups.operations and backup_server_wanted | bool else [])
                 + (['monitor'] if name in monitors_there else []) + (['name server'] if name in groups.name_servers | default([]) else []) -%}
  {%- set _ = found.append([name, hostvars[name].region | default('-'), hostvars[name].zone | default('-') | string, runs | join(', ')]) -%}
  {%- endfor -%}
  {{ found }}
shape_table: >-
  {%- set lines = [] -%}
  {%- set wide = shape_hosts | map('first') | map('length') | max -%}
  {%- for host, region, zone, runs in shape_hosts -%}
  {%- set _ = lines.append(host.ljust(wide) ~ '  ' ~ region.ljust(8) ~ '  ' ~ zone.ljust(4) ~ '  ' ~ runs) -%}
  {%- endfor -%}
  {{ lines }}

shape_backup_minutes: "{{ lookup('ansible.builtin.vars', 'backup_aof_minutes', default=4) | int }}"
shape_shared: "{{ groups.operations | intersect(groups.zones) if backup_server_wanted | bool else [] }}"
shape_limits: >-
  {%- set limits = [] -%}
  {%- for region, held in regions.items() if held.nodes | map(attribute='host') | unique | length < 3 and region == region_active_at_first -%}
  {%- set _ = limits.append('fewer than three zones in ' ~ region ~ ': losing one stops all writes that need a majority') -%}
  {%- endfor -%}
  {%- if regions | length == 1 -%}
  {%- set _ = limits.append('no standby: losing the region means ' ~ ('a restore, and up to ' ~ shape_backup_minutes ~ ' minutes of writes lost'
                                                                     if backup_wanted | bool else 'that all data is lost, as there are no backups')) -%}
  {%- endif -%}
  {%- if shape_shared -%}
  {%- set _ = limits.append('the backups are on ' ~ shape_shared | join(', ') ~ ', in a region that they are copies of: losing it takes them too, '
                            ~ 'and nothing can be restored. Set backup_repository to a place elsewhere') -%}
  {%- endif -%}
  {{ limits }}

shape_command: "ansible-playbook playbooks/site.yml -i {{ inventory_dir }}"
shape_summary: >-
  {{ shape_table + ['', 'Clients use ' ~ ('cp.' ~ public_domain ~ ' and ap.' ~ public_domain if public_domain
                                          else regions.values() | map(attribute='edges') | flatten | map(attribute='address') | join(', '))
                        ~ ', ports 5001 (CP) and 5002 (AP).']
     + (['', 'This does not survive:'] + shape_limits | map('regex_replace', '^', '  ') | list if shape_limits else [])
     + ['', 'A standby region and an operations host may be added at any time. Zones are added and taken out by runbooks/change_zones.yml.'] }}
# What an inventory of one file leaves to the order of its keys or to the name of its folder.
shape_unpinned: >-
  {{ ((['  main_region: ' ~ main_region_assumed] if main_region is undefined and regions | length > 1 else [])
      + (['  production_state_dir: ' ~ kept_directory] if production_state_dir is undefined and kept_directory == folder_state_directory else []))
     if given_groups is defined else [] }}
shape_advice: >-
  {{ ['Add this below vars in hosts.yml, so that reordering the file or renaming its folder changes nothing:'] + shape_unpinned if shape_unpinned else [] }}

# Keys of a backup server elsewhere that backup_access refers to, and that the vault lacks.
backup_kind: "{{ backup_repository.split(':') | first if backup_wanted | bool else '' }}"
backup_accesses: "{{ (groups.zones + groups.operations) | map('extract', hostvars) | map(attribute='backup_access', default={}) }}"
backup_keys_missing: >-
  {%- set missing = [] -%}
  {%- for key in {'s3': ['s3_key_id', 's3_secret_key'], 'sftp': ['ssh_key']}[backup_kind] | default([])
      if backup_access is defined and key in backup_access and backup_access[key] is undefined
         and q('ansible.builtin.varnames', '^vault_backup_' ~ key ~ '$') == [] -%}
  {%- set _ = missing.append('vault_backup_' ~ key) -%}
  {%- endfor -%}
  {{ missing }}

shape_lines: "{{ shape_summary + shape_advice + ['', 'This deploys it, and each later edit of the inventory:  ' ~ shape_command] }}"
