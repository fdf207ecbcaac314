# The file that names the unfinished maintenance on this host. With it, a resumed run does not mistake a replacement for
# the old machine, and returns a drained host to service.
__upkeep_marker: /etc/holdfast/upkeep

# For replacement.yml: each reachable host's deployment state, and the active region according to the nodes.
__upkeep_states: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'upkeep_host_state'))) }}
__upkeep_serving: >-
  {{ (ansible_play_hosts | map('extract', hostvars, 'redis_node_active_regions') | select('defined') | flatten
      | sort(attribute='epoch') | last | default({})).region | default('') }}

# For back.yml: the host's nodes that are not back in service, according to `holdfast region status`.
__upkeep_nodes_wrong: "{{ __upkeep_status | node_problems(upkeep_nodes) }}"

# For chosen.yml: the pending work of each reachable host.
__upkeep_all_todo: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__upkeep_todo'))) }}

# For remaining.yml: the verdict on the latest probe.
__upkeep_remaining: >-
  {{ __upkeep_probes.results | upkeep_remaining(upkeep_outages, upkeep_regions, upkeep_witness_host) }}
