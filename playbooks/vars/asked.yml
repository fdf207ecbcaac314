# What `holdfast-deploy site` wants to know of an inventory before it looks at the hosts: how Ansible reaches them, and where a client finds what it needs.
asked_any: "{{ hostvars[groups.zones | first] }}"
asked_hosts: >-
  {%- set found = [] -%}
  {%- for name in (groups.zones + groups.operations + groups.name_servers | default([])) | unique -%}
  {%- set host = hostvars[name] -%}
  {%- set key = host.ansible_ssh_private_key_file | default(host.ansible_private_key_file | default('')) -%}
  {%- set _ = found.append({
        'name': name, 'address': host.ansible_host | default(name), 'port': host.ansible_ssh_port | default(host.ansible_port) | default(0) | int,
        'arguments': [host.ansible_ssh_args | default(asked_ssh_options[0]), host.ansible_ssh_common_args | default(asked_ssh_options[1]),
                      host.ansible_ssh_extra_args | default(asked_ssh_options[2])] | select | join(' '),
        'user': host.ansible_ssh_user | default(host.ansible_user) | default(''), 'key': key | expanduser if key else '',
        'checks_key': host.ansible_ssh_host_key_checking | default(host.ansible_host_key_checking) | default(true) | bool,
        'over_ssh': host.ansible_connection | default('ssh') in ['ssh', 'smart'] and host.ansible_password is undefined and host.ansible_ssh_pass is undefined,
        'by_sudo': host.ansible_become_method | default('sudo') == 'sudo' and host.ansible_become_password is undefined
                   and host.ansible_become_pass is undefined and host.ansible_sudo_pass is undefined}) -%}
  {%- endfor -%}
  {{ found }}
asked_needs: >-
  {%- set found = {} -%}
  {%- for name in asked_hosts | map(attribute='name') -%}
  {%- set host = hostvars[name] -%}
  {%- set nodes = host.redis_node_nodes if name in groups.zones else [] -%}
  {%- set ports = nodes | map(attribute='port') | list + ([host.edge_cp_port, host.edge_ap_port] if nodes else [])
                  + ([host.registry_port] + ([host.backup_server_port] if host.backup_server_wanted | bool else []) if name in groups.operations else []) -%}
  {%- set _ = found.update({name: {'ports': ports | map('int') | list, 'directory': host.redis_node_data_directory if nodes else '/srv/holdfast',
                                   'data_bytes': nodes | length * host.redis_node_maxmemory_bytes | default(1073741824) | int,
                                   'binds_address': host.binds_own_address}}) -%}
  {%- endfor -%}
  {{ found }}
asked_ssh_options: >-
  {{ lookup('ansible.builtin.config', 'ssh_args', 'ssh_common_args', 'ssh_extra_args', plugin_type='connection', plugin_name='ssh', wantlist=true) }}
asked:
  hosts: "{{ asked_hosts }}"
  needs: "{{ asked_needs }}"
  bound: "{{ dict(groups.zones | zip(groups.zones | map('extract', hostvars, 'redis_node_bind_address'))) }}"
  regions: "{{ asked_any.regions }}"
  active_at_first: "{{ asked_any.region_active_at_first }}"
  # By its name and not by what it is made from: an inventory may have its secrets from elsewhere.
  has_secrets: "{{ asked_any.app_secret_key is defined }}"
  vault_file: "{{ inventory_dir }}/group_vars/all/vault.yml"
  logs_directory: "{{ evidence_directory | dirname }}/log"
  ca_file: "{{ pki_ca_file }}"
  token_file: "{{ drill_authorization_file }}"
  tokens_directory: "{{ rotation_handout_directory }}"
  backup_keys_missing: "{{ backup_keys_missing }}"
  backup_host_keys_missing: "{{ backup_kind == 'sftp' and backup_accesses | map(attribute='host_keys', default=[]) | reject | list | length > 0 }}"
  shape: "{{ shape_summary }}"
  advice: "{{ shape_advice }}"
