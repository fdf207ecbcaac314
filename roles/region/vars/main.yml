__region_fence: [region, fence, "--epoch={{ region_epoch | int }}", "--reason={{ region_reason }}"]
# The timeout for fencing. It is short, so that a hung host does not prolong the outage.
__region_fence_seconds: 20
__region_open_plan: [region, open]
__region_open: >-
  {{ __region_open_plan + ['--accept-data-loss', region_accept_data_loss_seconds | float | string]
     + region_without | map('regex_replace', '^', '--without=') }}
__region_compare: >-
  {{ ['compare', '--json'] + (['--face', region_face, '--key=' ~ region_key] if region_key != '' else []) }}
__region_promote: >-
  {{ ['region', 'promote', '--epoch', region_epoch | int | string, '--reason=' ~ region_reason] + (['--claim'] if region_claims | bool else [])
     + region_without | map('regex_replace', '^', '--without=') }}
# The hosts to probe for SSH. __region_ssh_routes has [address, port (0: ssh's default), Ansible's ssh options] for each.
__region_ssh_hosts: "{{ ansible_play_hosts }}"
__region_ssh_seconds: 2
# The hosts that skip_down.yml probes. Only those with an SSH connection can be probed.
__region_wanted: "{{ ansible_play_hosts | union(region_probe_hosts) }}"
__region_probed: >-
  {{ __region_wanted | zip(__region_wanted | map('extract', hostvars) | map(attribute='ansible_connection', default='ssh'))
     | selectattr(1, 'search', 'ssh$') | map('first') | list }}
region_down_hosts: "{{ __region_probed | difference(network_ssh_probe.answering) }}"
__region_local_nodes: "{{ region_nodes | selectattr('host', 'eq', inventory_hostname) | map(attribute='name') | list }}"
__region_ssh_routes: >-
  {%- set ways = [] -%}
  {%- for host in __region_ssh_hosts | map('extract', hostvars) -%}
  {%- set given = [host.ansible_ssh_args | default(__region_ssh_options[0]),
                   host.ansible_ssh_common_args | default(__region_ssh_options[1]),
                   host.ansible_ssh_extra_args | default(__region_ssh_options[2]),
                   '-l ' ~ host.ansible_user | quote if host.ansible_user | default('') else ''] -%}
  {%- set _ = ways.append([host.ansible_host | default(host.inventory_hostname), host.ansible_port | default(0), given | select | join(' ')]) -%}
  {%- endfor -%}
  {{ ways }}
__region_ssh_options: >-
  {{ lookup('ansible.builtin.config', 'ssh_args', 'ssh_common_args', 'ssh_extra_args', plugin_type='connection', plugin_name='ssh', wantlist=true) }}
# The hosts that reach.yml could not reach.
__region_unreached: "{{ ansible_play_hosts_all | difference((network_ssh_probe | default({'answering': ansible_play_hosts_all})).answering) }}"
# Hosts that have a node to promote, but have dropped out of the run.
__region_absent: "{{ region_nodes | rejectattr('name', 'in', region_without) | map(attribute='host') | unique | difference(ansible_play_hosts) }}"
# For recorded.yml: the forbidden inventory edits, across all hosts of the play.
__region_edits: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__region_report'))) | region_edits(region_changes_nodes | bool) }}
# For closed.yml: the results of the hosts that responded.
__region_open_states: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__region_open_state', 'defined') | map(attribute='__region_open_state') | select | list }}
# For hand_over.yml: whether the command exited before writing anything (usage error or refusal), and its error message.
__region_unwritten: "{{ __region_handed_over.rc | default(-1) in [2, 6] }}"
__region_error: "{{ __region_handed_over.stderr_lines | default([], true) | last | default('Fencing timed out.') }}"
# For login.yml: why SSH fails, and the fix. "Permission denied" is not a fault, because no key was offered.
__region_login_address: "{{ [region_login_host] | map('extract', hostvars, 'ansible_host') | first }}"
__region_login_old: "{{ __region_greeting.stderr | regex_search('Offending \\S+ key in (.+):([0-9]+)', '\\1', '\\2') or [] }}"
__region_login_fault: >-
  {%- if 'IDENTIFICATION HAS CHANGED' in __region_greeting.stderr and __region_login_old -%}
  {{ region_login_host }} presents an SSH host key that differs from line {{ __region_login_old[1] }} of {{ __region_login_old[0] }}, the old machine's key.
  Verify the new key at the host's console. Then remove the old key and add the new one:
  ssh-keygen -f {{ __region_login_old[0] }} -R {{ __region_login_address }}.
  {% elif 'Host key verification failed' in __region_greeting.stderr -%}
  The SSH host key of {{ region_login_host }} ({{ __region_login_address }}) is not known. Add it to known_hosts from a trusted source, such as the host's
  console or your provider's API.
  {% elif 'Permission denied' not in __region_greeting.stderr and __region_greeting.rc != 0 -%}
  {{ region_login_host }} does not accept SSH at {{ __region_login_address }}: {{ __region_greeting.stderr_lines | last | default('no output') }}.
  Start the host, and check its address and user in the inventory.
  {% endif -%}
