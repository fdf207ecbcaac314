# What `holdfast-deploy site` reads from an inventory before it contacts the hosts. cli/holdfast_cli/deploy/inventory.py
# parses it.
asked_any: "{{ hostvars[groups.zones | first] }}"
asked_ssh_options: >-
  {{ lookup('ansible.builtin.config', 'ssh_args', 'ssh_common_args', 'ssh_extra_args', plugin_type='connection',
  plugin_name='ssh', wantlist=true) }}
asked:
  hosts: "{{ lookup('topology', 'connections', ssh_options=asked_ssh_options) }}"
  needs: "{{ lookup('topology', 'requirements') }}"
  bound: "{{ dict(groups.zones | zip(groups.zones | map('extract', hostvars, 'redis_node_bind_address'))) }}"
  regions: "{{ asked_any.regions }}"
  edges: "{{ asked_any.public_edges }}"
  ports: "{{ client_ports }}"
  active_at_first: "{{ asked_any.region_active_at_first }}"
  # Test the role variable, not its vault_ source: an inventory may get its secrets from elsewhere.
  has_secrets: "{{ asked_any.app_secret_key is defined }}"
  vault_file: "{{ inventory_dir }}/group_vars/all/vault.yml"
  logs_directory: "{{ evidence_directory | dirname }}/log"
  ca_file: "{{ pki_ca_file }}"
  token_file: "{{ drill_authorization_file }}"
  tokens_directory: "{{ rotation_handout_directory }}"
  backup_keys_missing: "{{ backup_keys_missing }}"
  alert_keys: >-
    {{ hostvars[monitors_there | first | default(inventory_hostname)].keys() | select('match', 'vault_alerts_')
    | list }}
  backup_host_keys_missing: >-
    {{ backup_kind == 'sftp' and backup_accesses | map(attribute='host_keys', default=[]) | reject | list
    | length > 0 }}
  shape: "{{ shape_summary }}"
  advice: "{{ shape_advice }}"
  ignored: "{{ q('ignored_input') }}"
