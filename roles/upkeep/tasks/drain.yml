# Takes a zone's host out of service without a failed request: first the app instances, then the edge once DNS has
# dropped it, then the nodes. It stays out until its containers are started. Fails if that would lose quorum.
# redis_node_only must list all its nodes.
- name: Detect the replication roles
  ansible.builtin.include_role:
    name: redis_node
    tasks_from: observe

- name: Check quorum without the host's nodes
  ansible.builtin.include_tasks: others.yml
  when: >-
    redis_node_roles.values() | select('eq', 'primary') | length > 0
    and redis_node_active_regions | selectattr('region', 'eq', upkeep_region) | length > 0

- name: Drain the app instances
  ansible.builtin.include_role:
    name: app
    tasks_from: drain

- name: Wait for DNS, client caches and load balancers to drop the zone
  ansible.builtin.wait_for:
    timeout: "{{ upkeep_names_seconds | int }}"
  when: not ansible_check_mode

- name: Drain the edge
  ansible.builtin.include_role:
    name: edge
    tasks_from: drain

- name: Wait for AP writes to replicate
  ansible.builtin.include_role:
    name: redis_node
    tasks_from: passed_on

- name: Stop the nodes if quorum holds
  ansible.builtin.include_role:
    name: redis_node
    tasks_from: leave
