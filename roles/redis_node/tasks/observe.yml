# Reads the state of the host's nodes, and sets the outputs in meta/outputs.yml.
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
    redis_node_roles: "{{ dict(redis_node_nodes | map(attribute='name') | zip(__redis_node_detected_roles)) }}"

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
    redis_node_active_regions: "{{ __redis_node_known }}"
    redis_node_voting: "{{ __redis_node_voters }}"
    redis_node_unused: "{{ __redis_node_idle }}"
    redis_node_new_nodes: "{{ __redis_node_recorded.results | rejectattr('rc', 'eq', 0) | map(attribute='item.name') | list }}"
