__network_hosts: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__network_host'))) }}"
# [address, port (0: ssh's default), Ansible's ssh options] for each of network_ssh_hosts.
__network_ssh_routes: "{{ network_ssh_hosts | map('extract', hostvars) | map('ssh_route', __network_ssh_options) }}"
__network_ssh_options: >-
  {{ lookup('ansible.builtin.config', 'ssh_args', 'ssh_common_args', 'ssh_extra_args', plugin_type='connection',
  plugin_name='ssh', wantlist=true) }}
# For host_key.yml: why SSH fails, and the fix. "Permission denied" is not a fault, because no key was offered.
__network_login_host: "{{ network_ssh_hosts | first }}"
__network_login_address: "{{ [__network_login_host] | map('extract', hostvars, 'ansible_host') | first }}"
__network_login_old: >-
  {{ __network_greeting.stderr | regex_search('Offending \S+ key in (.+):([0-9]+)', '\1', '\2') or [] }}
__network_login_fault: >-
  {%- if 'IDENTIFICATION HAS CHANGED' in __network_greeting.stderr and __network_login_old -%}
  {{ __network_login_host }} presents an SSH host key that differs from line {{ __network_login_old[1] }} of
  {{ __network_login_old[0] }}, the old machine's key. Verify the new key at the host's console. Then remove
  the old key and add the new one: ssh-keygen -f {{ __network_login_old[0] }} -R {{ __network_login_address }}.
  {% elif 'Host key verification failed' in __network_greeting.stderr -%} The SSH host key of {{ __network_login_host }}
  ({{ __network_login_address }}) is not known. Add it to known_hosts from a trusted source, such as the
  host's console or your provider's API. {% elif 'Permission denied' not in __network_greeting.stderr
  and __network_greeting.rc != 0 -%} {{ __network_login_host }} does not accept SSH at
  {{ __network_login_address }}: {{ __network_greeting.stderr_lines | last | default('no output') }}.
  Start the host, and check its address and user in the inventory. {% endif -%}
