- name: Apply the resource limits and maxmemory without a restart
  redis_node_limits:
    names: "{{ redis_node_nodes | map(attribute='name') }}"
    cpus: "{{ redis_node_cpus | float }}"
    container_bytes: "{{ __redis_node_container_bytes }}"
    maxmemory_bytes: "{{ __redis_node_data_bytes }}"
