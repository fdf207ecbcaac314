# Applies maxmemory and the containers' resource limits without a restart.
# The containers come first, because a node that keeps running out of memory cannot answer.
- name: Read the containers' resource limits
  ansible.builtin.command: >-
    docker inspect --format {% raw %}'{{.HostConfig.NanoCpus}} {{.HostConfig.Memory}}'{% endraw %} {{ item.name }}
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_limits
  changed_when: false

# --memory-swap must change with --memory. Docker's default is twice the memory.
- name: Update the containers' resource limits
  ansible.builtin.command: >-
    docker update --cpus {{ redis_node_cpus }} --memory {{ __redis_node_container_bytes }}
    --memory-swap {{ __redis_node_container_bytes | int * 2 }} {{ item.item.name }}
  loop: "{{ __redis_node_limits.results | rejectattr('stdout', 'eq', __redis_node_wanted) }}"
  loop_control:
    label: "{{ item.item.name }}"
  vars:
    __redis_node_wanted: "{{ (redis_node_cpus | float * 1000000000) | round | int }} {{ __redis_node_container_bytes }}"
  changed_when: true

- name: Read maxmemory
  redis_node_facts:
    names: "{{ redis_node_nodes | map(attribute='name') }}"
    require_running: true
  register: __redis_node_started

- name: Set maxmemory
  ansible.builtin.command: docker exec {{ item }} redis-cli -e config set maxmemory {{ __redis_node_data_bytes }}
  loop: >-
    {{ __redis_node_started.nodes | rejectattr('maxmemory', 'eq', __redis_node_data_bytes | int)
    | map(attribute='name') }}
  changed_when: true
