# Which work has begun on this host and is not done: an empty host that takes another one's place is not taken for the old one then, and one that was taken out
# for its updates is taken in again.
__upkeep_mark: /etc/holdfast/upkeep

# Of replacement.yml: what each host that answers has been, and the region that the nodes know to serve.
__upkeep_told: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__upkeep_look'))) }}"
__upkeep_serving: >-
  {{ (ansible_play_hosts | map('extract', hostvars, '__redis_node_serving') | select('defined') | flatten
      | sort(attribute='epoch') | last | default({})).region | default('') }}

# Of back.yml: which of the host's nodes do not do their part yet, as `holdfast region status` puts it.
__upkeep_nodes_wrong: >-
  {%- set wrong = [] -%}
  {%- set seen = __upkeep_status.stdout | from_json if __upkeep_status.stdout | default('') is match('{') else {'nodes': {}} -%}
  {%- for node in upkeep_nodes -%}
  {%- set said = seen.nodes[node] | default({}) -%}
  {%- if not said.reachable | default(false) -%}{%- set _ = wrong.append(node ~ ' is unreachable') -%}
  {%- elif said.role == 'replica' and said.link != 'up' -%}{%- set _ = wrong.append(node ~ ' is still syncing from its primary') -%}
  {%- elif said.role != 'replica' and seen.serving_epoch | default(0) > 0 and (said.state not in ['member', 'promoted'] or not said.confirmed) -%}
  {%- set _ = wrong.append(node ~ ' does not vote yet') -%}
  {%- endif -%}
  {%- endfor -%}
  {{ wrong }}

# Of replacement.yml: the plan, a line each.
__upkeep_words: >-
  {%- set steps = [] -%}
  {%- set who = __upkeep_plan.nodes | join(', ') -%}
  {%- if __upkeep_plan.lives -%}
  {%- set _ = steps.append(upkeep_host ~ ' is still the old machine, and running: '
                           ~ ('drain its app instances, its edge and ' ~ who ~ ', then stop' if who else
                              'it is left unchanged; power it off and put the empty host in its place')) -%}
  {%- else -%}
  {%- if __upkeep_plan.before -%}
  {%- set _ = steps.append('take the old ' ~ upkeep_host ~ ' out of service, if it still runs at ' ~ __upkeep_plan.before) -%}
  {%- endif -%}
  {%- set _ = steps.append('deploy ' ~ upkeep_host ~ ' on the empty host at ' ~ upkeep_addresses[upkeep_host] ~ ' and update the other hosts') -%}
  {%- endif -%}
  {%- if __upkeep_plan.votes -%}
  {%- set _ = steps.append('until ' ~ who ~ ' votes again, ' ~ __upkeep_plan.others | map(attribute='name') | join(', ')
                           ~ ' serve without it; if one more fails, CP mode may lose quorum') -%}
  {%- endif -%}
  {%- for what in upkeep_only_here -%}
  {%- set _ = steps.append(('lost with the old machine unless you copy it first: ' if __upkeep_plan.lives else 'gone with the old machine: ') ~ what) -%}
  {%- endfor -%}
  {{ steps }}

# Of chosen.yml: what is to be done on each host that answers.
__upkeep_all_todo: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__upkeep_todo'))) }}"
