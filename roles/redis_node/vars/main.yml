# Replication role per node: live, else recorded, else the inventory's default.
__redis_node_detected_roles: >-
  {%- set parts = [] -%}
  {%- for live in __redis_node_live.results -%}
  {%- set record = __redis_node_recorded.results[loop.index0].stdout -%}
  {%- set current = {'master': 'primary', 'slave': 'replica'}[(live.stdout_lines | default([]) + ['']) | first] | default(record) -%}
  {%- set _ = parts.append(current if current in ['primary', 'replica'] else 'replica' if redis_node_follows_at_first | bool else 'primary') -%}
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

# True if each of the host's nodes has either never run here, or runs without an identity. An unreadable node counts as in use.
__redis_node_idle: >-
  {%- set relied = [] -%}
  {%- for guard, record in __redis_node_guards.results | zip(__redis_node_recorded.results) -%}
  {%- if guard.rc == 0 and guard.stdout | trim != '' or guard.rc != 0 and record.rc != 1 -%}{%- set _ = relied.append(guard.item.name) -%}{%- endif -%}
  {%- endfor -%}
  {{ relied | length == 0 }}

# The region's other nodes, as seen from the one that is being started.
__redis_node_others: "{{ (redis_node_nodes + redis_node_peers) | rejectattr('name', 'eq', node.name) }}"

# The other region's nodes by name. A replica's primary is the node with the same name.
__redis_node_namesakes: "{{ dict(redis_node_other_region | map(attribute='name') | zip(redis_node_other_region)) }}"
__redis_node_backlog_bytes: "{{ [redis_node_write_bytes_per_second | int * redis_node_tolerated_outage_seconds | int, 1048576] | max }}"

# Changes with any setting that Redis reads only at startup, so that Compose recreates the container. Passwords, certificates and maxmemory
# are applied at runtime.
__redis_node_hash: "{{ lookup('ansible.builtin.template', 'redis.conf.j2') | regex_replace('(?m)^maxmemory [0-9]+$', '') | hash('sha256') }}"

# Redis's maxmemory, and the container's memory limit.
__redis_node_data_bytes: "{{ redis_node_maxmemory_bytes | int + __redis_node_backlog_bytes | int }}"
__redis_node_container_bytes: "{{ redis_node_memory_limit_bytes | int + __redis_node_backlog_bytes | int }}"

# {node: {cpus, memory}}: the limits in the deployed Compose file, or the configured ones for a new node.
__redis_node_made: >-
  {%- set made = {} -%}
  {%- set services = (__redis_node_compose.stdout | from_yaml or {}).services | default({}, true) -%}
  {%- for node in redis_node_nodes -%}
  {%- set limits = (((services[node.name] | default({})).deploy | default({})).resources | default({})).limits | default({}) -%}
  {%- set _ = made.update({node.name: {'cpus': redis_node_cpus, 'memory': __redis_node_container_bytes ~ 'b'} | combine(limits)}) -%}
  {%- endfor -%}
  {{ made }}

# {host, node} for every node in the play.
__redis_node_play_nodes: >-
  {%- set all = [] -%}
  {%- for host, nodes in ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'redis_node_nodes')) -%}
  {%- for node in nodes -%}{%- set _ = all.append({'host': host, 'node': node.name}) -%}{%- endfor -%}
  {%- endfor -%}
  {{ all }}

# Scripts that run in a node's container.
__redis_node_load_users: >-
  before=$(redis-cli acl list | sha256sum); redis-cli -e acl load || exit; [ "$before" = "$(redis-cli acl list | sha256sum)" ] || echo changed
__redis_node_promote: "{{ lookup('ansible.builtin.file', 'promote.sh') }}"
__redis_node_swap: "{{ lookup('ansible.builtin.file', 'swap.sh') }}"
__redis_node_follow: "{{ lookup('ansible.builtin.file', 'follow.sh') }}"

# After observe.yml: the host's running primaries. Replicas have no writes of their own.
__redis_node_writable: >-
  {{ __redis_node_live.results | selectattr('rc', 'eq', 0) | selectattr('stdout', 'match', 'master') | map(attribute='item.name') | list }}

# After observe.yml: the primaries whose inventory address differs from the one that this host's replicas use.
__redis_node_moved: >-
  {%- set moved = [] -%}
  {%- for live in __redis_node_live.results if live.stdout | default('') is match('slave') and live.item.name in __redis_node_namesakes -%}
  {%- set there = __redis_node_namesakes[live.item.name] -%}
  {%- if live.stdout_lines[1:3] != [there.address, there.port | string] -%}{%- set _ = moved.append(there) -%}{%- endif -%}
  {%- endfor -%}
  {{ moved }}
