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
  {{ ['region', 'promote', '--epoch', region_epoch | int | string, '--reason=' ~ region_reason]
  + (['--claim'] if region_claims | bool else [])
     + region_without | map('regex_replace', '^', '--without=') }}
# The hosts that skip_down.yml probes. Only those with an SSH connection can be probed.
__region_wanted: "{{ ansible_play_hosts | union(region_probe_hosts) }}"
__region_probed: >-
  {{ __region_wanted
  | zip(__region_wanted | map('extract', hostvars) | map(attribute='ansible_connection', default='ssh'))
     | selectattr(1, 'search', 'ssh$') | map('first') | list }}
region_down_hosts: "{{ __region_probed | difference(network_ssh_probe.answering) }}"
__region_local_nodes: "{{ region_nodes | selectattr('host', 'eq', inventory_hostname) | map(attribute='name') | list }}"
# The hosts that reach.yml could not reach.
__region_unreached: >-
  {{ ansible_play_hosts_all
  | difference((network_ssh_probe | default({'answering': ansible_play_hosts_all})).answering) }}
# Hosts that have a node to promote, but have dropped out of the run.
__region_absent: >-
  {{ region_nodes | rejectattr('name', 'in', region_without) | map(attribute='host') | unique
  | difference(ansible_play_hosts) }}
# For recorded.yml: the forbidden inventory edits, across all hosts of the play.
__region_edits: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__region_report')))
  | region_edits(region_changes_nodes | bool) }}
# For closed.yml: the results of the hosts that responded.
__region_open_states: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__region_open_state', 'defined')
  | map(attribute='__region_open_state') | select | list }}
# For hand_over.yml: whether the command exited before writing anything (usage error or refusal), and its error message.
__region_unwritten: "{{ __region_handed_over.rc | default(-1) in [2, 6] }}"
__region_error: "{{ __region_handed_over.stderr_lines | default([], true) | last | default('Fencing timed out.') }}"
