# Reads the state of the host's nodes, and sets:
#   __redis_node_roles    {node: primary|replica}: live, else recorded, else the inventory's default
#   __redis_node_serving  [{epoch, region}]: the active region according to each node's guard
#   __redis_node_voting   the nodes that vote
#   __redis_node_unused   whether none of the nodes has been in use yet
- name: Read the live replication roles
  ansible.builtin.command: docker exec {{ item.name }} redis-cli --raw role
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_live
  changed_when: false
  # Tolerate a stopped node (1) and a host without Docker (2).
  failed_when: __redis_node_live.rc not in [0, 1, 2]
  check_mode: false

- name: Read the recorded replication roles
  ansible.builtin.command: cat /etc/holdfast/redis/{{ item.name }}/role
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_recorded
  changed_when: false
  failed_when: __redis_node_recorded.rc not in [0, 1]
  check_mode: false

- name: Determine each node's replication role
  ansible.builtin.set_fact:
    __redis_node_roles: "{{ dict(redis_node_nodes | map(attribute='name') | zip(__redis_node_detected_roles)) }}"

- name: Read the nodes' guards
  ansible.builtin.command: docker exec {{ item.name }} redis-cli --raw hmget holdfast:guard region_epoch region state
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_guards
  changed_when: false
  # Tolerate a stopped node (1) and a host without Docker (2).
  failed_when: __redis_node_guards.rc not in [0, 1, 2]
  check_mode: false

- name: Record the active region and the voting nodes
  ansible.builtin.set_fact:
    __redis_node_serving: "{{ __redis_node_known }}"
    __redis_node_voting: "{{ __redis_node_voters }}"
    __redis_node_unused: "{{ __redis_node_idle }}"
