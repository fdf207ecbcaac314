# The zone's host leaves the service without a failed request, and stays out until its containers are started again: its replicas first, then its edge, when
# no name leads there any more, and its nodes at last. Refuses where the others would be no majority without them. Needs redis_node_only: all nodes of the host.
- name: Detect the replication roles
  ansible.builtin.include_role: {name: redis_node, tasks_from: observe}

- name: Check quorum without the host's nodes
  ansible.builtin.include_tasks: others.yml
  when: __redis_node_roles.values() | select('eq', 'primary') | length > 0 and __redis_node_serving | selectattr('region', 'eq', upkeep_region) | length > 0

- name: Drain the app instances
  ansible.builtin.include_role: {name: app, tasks_from: drain}

- name: Wait for DNS, client caches and load balancers to drop the zone
  ansible.builtin.wait_for:
    timeout: "{{ upkeep_names_seconds | int }}"
  when: not ansible_check_mode

- name: Drain the edge
  ansible.builtin.include_role: {name: edge, tasks_from: drain}

- name: Wait for AP writes to replicate
  ansible.builtin.include_role: {name: redis_node, tasks_from: passed_on}

- name: Stop the nodes if quorum holds
  ansible.builtin.include_role: {name: redis_node, tasks_from: leave}
