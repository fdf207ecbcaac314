- name: Read the nodes' memory use
  redis_node_memory:
    names: "{{ redis_node_nodes | map(attribute='name') }}"
  register: __redis_node_memory

- name: Check that the new memory limits fit
  review_change:
    risks: >-
      {{ __redis_node_memory.nodes | memory_risks(__redis_node_memory.host_bytes, redis_node_maxmemory_bytes | int,
         redis_node_memory_limit_bytes | int, __redis_node_backlog_bytes | int) }}

- name: Warn about a host with too little memory
  ansible.builtin.debug:
    msg: "WARNING: {{ inventory_hostname }} {{ __redis_node_shortage }}"
  vars:
    __redis_node_shortage: >-
      {{ __redis_node_memory.host_bytes | memory_shortage(redis_node_nodes | length, redis_node_maxmemory_bytes | int,
         __redis_node_backlog_bytes | int) }}
  when: __redis_node_shortage != ''
