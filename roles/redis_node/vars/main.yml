# What each node says of itself, else what is recorded, else what the inventory gives a new one.
__redis_node_parts: >-
  {%- set parts = [] -%}
  {%- for live in __redis_node_live.results -%}
  {%- set record = __redis_node_recorded.results[loop.index0].stdout -%}
  {%- set said = {'master': 'primary', 'slave': 'replica'}[(live.stdout_lines | default([]) + ['']) | first] | default(record) -%}
  {%- set _ = parts.append(said if said in ['primary', 'replica'] else 'replica' if redis_node_follows_at_first | bool else 'primary') -%}
  {%- endfor -%}
  {{ parts }}

__redis_node_known: >-
  {%- set known = [] -%}
  {%- for guard in __redis_node_guards.results | map(attribute='stdout_lines') | select if guard | length == 3 and guard[0] is match('^[0-9]+$') -%}
  {%- if guard[2] in ['member', 'promoted', 'recovering'] -%}{%- set _ = known.append({'epoch': guard[0] | int, 'region': guard[1]}) -%}{%- endif -%}
  {%- endfor -%}
  {{ known }}

__redis_node_voters: >-
  {%- set voters = [] -%}
  {%- for guard in __redis_node_guards.results if (guard.stdout_lines | default([]) + ['', '', ''])[2] in ['member', 'promoted'] -%}
  {%- set _ = voters.append(guard.item.name) -%}
  {%- endfor -%}
  {{ voters }}

# Whether nobody relies on this host's nodes: none has run here, or it runs and has never been told who it is. What cannot be read counts as relied on.
__redis_node_idle: >-
  {%- set relied = [] -%}
  {%- for guard, record in __redis_node_guards.results | zip(__redis_node_recorded.results) -%}
  {%- if guard.rc == 0 and guard.stdout | trim != '' or guard.rc != 0 and record.rc != 1 -%}{%- set _ = relied.append(guard.item.name) -%}{%- endif -%}
  {%- endfor -%}
  {{ relied | length == 0 }}

# The region's other nodes, as seen from the one that is being started.
__redis_node_others: "{{ (redis_node_nodes + redis_node_peers) | rejectattr('name', 'eq', node.name) }}"

# The namesake of each node in the other region, which it follows while it is a replica.
__redis_node_namesakes: "{{ dict(redis_node_other_region | map(attribute='name') | zip(redis_node_other_region)) }}"
__redis_node_backlog_bytes: "{{ [redis_node_write_bytes_per_second | int * redis_node_tolerated_outage_seconds | int, 1048576] | max }}"

# Changes when anything that Redis reads only at its start changes; Compose then replaces the container. Passwords, certificates and how much it may hold
# are given to it while it runs.
__redis_node_hash: "{{ lookup('ansible.builtin.template', 'redis.conf.j2') | regex_replace('(?m)^maxmemory [0-9]+$', '') | hash('sha256') }}"

# What a node may hold (maxmemory in redis.conf), and what its container may use.
__redis_node_data_bytes: "{{ redis_node_maxmemory_bytes | int + __redis_node_backlog_bytes | int }}"
__redis_node_container_bytes: "{{ redis_node_memory_limit_bytes | int + __redis_node_backlog_bytes | int }}"

# {node: {cpus, memory}}: the limits with which each container was made, by the Compose file that is there; of a new one those that are wanted.
__redis_node_made: >-
  {%- set made = {} -%}
  {%- set services = (__redis_node_compose.stdout | from_yaml or {}).services | default({}, true) -%}
  {%- for node in redis_node_nodes -%}
  {%- set limits = (((services[node.name] | default({})).deploy | default({})).resources | default({})).limits | default({}) -%}
  {%- set _ = made.update({node.name: {'cpus': redis_node_cpus, 'memory': __redis_node_container_bytes ~ 'b'} | combine(limits)}) -%}
  {%- endfor -%}
  {{ made }}

# {host, node} of all hosts of the play.
__redis_node_everywhere: >-
  {%- set all = [] -%}
  {%- for host, nodes in ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'redis_node_nodes')) -%}
  {%- for node in nodes -%}{%- set _ = all.append({'host': host, 'node': node.name}) -%}{%- endfor -%}
  {%- endfor -%}
  {{ all }}

# Programs for a node's container.
__redis_node_load_users: >-
  before=$(redis-cli acl list | sha256sum); redis-cli -e acl load || exit; [ "$before" = "$(redis-cli acl list | sha256sum)" ] || echo changed
__redis_node_promote: "{{ lookup('ansible.builtin.file', 'promote.sh') }}"
__redis_node_swap: "{{ lookup('ansible.builtin.file', 'swap.sh') }}"
__redis_node_follow: "{{ lookup('ansible.builtin.file', 'follow.sh') }}"

# The host's nodes that are primaries and run, after observe: replicas write nothing of their own.
__redis_node_writable: >-
  {{ __redis_node_live.results | selectattr('rc', 'eq', 0) | selectattr('stdout', 'match', 'master') | map(attribute='item.name') | list }}

# Namesakes that the host's followers look for at another place than the inventory has, after observe.
__redis_node_moved: >-
  {%- set moved = [] -%}
  {%- for live in __redis_node_live.results if live.stdout | default('') is match('slave') and live.item.name in __redis_node_namesakes -%}
  {%- set there = __redis_node_namesakes[live.item.name] -%}
  {%- if live.stdout_lines[1:3] != [there.address, there.port | string] -%}{%- set _ = moved.append(there) -%}{%- endif -%}
  {%- endfor -%}
  {{ moved }}
