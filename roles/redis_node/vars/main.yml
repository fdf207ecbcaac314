# The region's other nodes, as seen from the one that is being started.
__redis_node_others: "{{ (redis_node_nodes + redis_node_peers) | rejectattr('name', 'eq', node.name) }}"

# The other region's nodes by name. A replica's primary is the node with the same name.
__redis_node_namesakes: "{{ dict(redis_node_other_region | map(attribute='name') | zip(redis_node_other_region)) }}"
__redis_node_backlog_bytes: >-
  {{ [redis_node_write_bytes_per_second | int * redis_node_tolerated_outage_seconds | int, 1048576] | max }}

# Changes with any setting that Redis reads only at startup, so that Compose recreates the container. Passwords,
# certificates and maxmemory are applied at runtime.
__redis_node_hash: >-
  {{ lookup('rendered', 'redis.conf.j2') | regex_replace('(?m)^maxmemory [0-9]+$', '')
  | hash('sha256') }}

# Redis's maxmemory, and the container's memory limit.
__redis_node_data_bytes: "{{ redis_node_maxmemory_bytes | int + __redis_node_backlog_bytes | int }}"
__redis_node_container_bytes: "{{ redis_node_memory_limit_bytes | int + __redis_node_backlog_bytes | int }}"

# The services in the deployed Compose file. Empty on a new host.
__redis_node_deployed: "{{ (__redis_node_compose.stdout | from_yaml).services | default({}, true) }}"

# [{key: host}, node] for every node in the play.
__redis_node_play_nodes: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'redis_node_nodes'))) | dict2items
  | subelements('value') }}

# Scripts that run in a node's container.
__redis_node_load_users: >-
  before=$(redis-cli acl list | sha256sum); redis-cli -e acl load || exit; [ "$before" = "$(redis-cli acl list
  | sha256sum)" ] || echo changed
__redis_node_promote: "{{ lookup('ansible.builtin.file', 'promote.sh') }}"
__redis_node_swap: "{{ lookup('ansible.builtin.file', 'swap.sh') }}"
__redis_node_follow: "{{ lookup('ansible.builtin.file', 'follow.sh') }}"

# After observe.yml: the host's running primaries. Replicas have no writes of their own.
__redis_node_writable: "{{ __redis_node_observed.nodes | selectattr('role', 'eq', 'primary') | map(attribute='name') }}"

# After observe.yml: the nodes that have never run on this host.
__redis_node_never_started: >-
  {{ __redis_node_observed.nodes | rejectattr('running') | map(attribute='name') | select('in', redis_node_new_nodes) }}

# After observe.yml: the primaries whose inventory address differs from the one that this host's replicas use.
__redis_node_moved: "{{ __redis_node_observed.nodes | moved_primaries(redis_node_other_region) }}"
