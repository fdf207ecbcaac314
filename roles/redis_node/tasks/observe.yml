# Reads the state of the host's nodes, and sets the outputs in meta/outputs.yml.
- name: Read the nodes' facts
  redis_node_facts:
    names: "{{ redis_node_nodes | map(attribute='name') }}"
  register: __redis_node_observed

- name: Determine the replication roles, the active region and the voting nodes
  ansible.builtin.set_fact:
    redis_node_roles: "{{ __redis_node_observed.nodes | node_roles(redis_node_follows_at_first | bool) }}"
    redis_node_active_regions: "{{ __redis_node_observed.nodes | nodes_active_regions }}"
    redis_node_voting: "{{ __redis_node_observed.nodes | nodes_voting }}"
    redis_node_unused: "{{ __redis_node_observed.nodes | nodes_unused }}"
    redis_node_new_nodes: >-
      {{ __redis_node_observed.nodes | selectattr('recorded_role', 'none') | map(attribute='name') }}
