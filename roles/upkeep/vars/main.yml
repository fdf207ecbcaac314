# The file that names the unfinished maintenance on this host. With it, a resumed run does not mistake a replacement for the old machine, and returns a drained
# host to service.
__upkeep_marker: /etc/holdfast/upkeep

# For replacement.yml: each reachable host's deployment state, and the active region according to the nodes.
__upkeep_states: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'upkeep_host_state'))) }}"
__upkeep_serving: >-
  {{ (ansible_play_hosts | map('extract', hostvars, 'redis_node_active_regions') | select('defined') | flatten
      | sort(attribute='epoch') | last | default({})).region | default('') }}

# For back.yml: the host's nodes that are not back in service, according to `holdfast region status`.
__upkeep_nodes_wrong: >-
  {%- set wrong = [] -%}
  {%- set seen = __upkeep_status.stdout | from_json if __upkeep_status.stdout | default('') is match('{') else {'nodes': {}} -%}
  {%- for node in upkeep_nodes -%}
  {%- set status = seen.nodes[node] | default({}) -%}
  {%- if not status.reachable | default(false) -%}{%- set _ = wrong.append(node ~ ' is unreachable') -%}
  {%- elif status.role == 'replica' and status.link != 'up' -%}{%- set _ = wrong.append(node ~ ' is still syncing from its primary') -%}
  {%- elif status.role != 'replica' and seen.serving_epoch | default(0) > 0 and (status.state not in ['member', 'promoted'] or not status.confirmed) -%}
  {%- set _ = wrong.append(node ~ ' does not vote yet') -%}
  {%- endif -%}
  {%- endfor -%}
  {{ wrong }}

# For replacement.yml: the plan, one line per step.
__upkeep_plan_lines: >-
  {%- set steps = [] -%}
  {%- set who = upkeep_replace_plan.nodes | join(', ') -%}
  {%- if upkeep_replace_plan.lives -%}
  {%- set _ = steps.append(upkeep_host ~ ' is still the old machine, and running: '
                           ~ ('drain its app instances, its edge and ' ~ who ~ ', then stop' if who else
                              'it is left unchanged; power it off and put the empty host in its place')) -%}
  {%- else -%}
  {%- if upkeep_replace_plan.before -%}
  {%- set _ = steps.append('take the old ' ~ upkeep_host ~ ' out of service, if it still runs at ' ~ upkeep_replace_plan.before) -%}
  {%- endif -%}
  {%- set _ = steps.append('deploy ' ~ upkeep_host ~ ' on the empty host at ' ~ upkeep_addresses[upkeep_host] ~ ' and update the other hosts') -%}
  {%- endif -%}
  {%- if upkeep_replace_plan.votes -%}
  {%- set _ = steps.append('until ' ~ who ~ ' votes again, ' ~ upkeep_replace_plan.others | map(attribute='name') | join(', ')
                           ~ ' serve without it; if one more fails, CP mode may lose quorum') -%}
  {%- endif -%}
  {%- for what in upkeep_only_here -%}
  {%- set _ = steps.append(('lost with the old machine unless you copy it first: ' if upkeep_replace_plan.lives else 'gone with the old machine: ') ~ what) -%}
  {%- endfor -%}
  {{ steps }}

# For chosen.yml: the pending work of each reachable host.
__upkeep_all_todo: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__upkeep_todo'))) }}"
