- name: Clean up after an interrupted run
  ansible.builtin.include_role:
    name: docker_engine
    tasks_from: settled

# A node that has outgrown its original memory limit could not load its data under it.
- name: Write the current limits for the nodes that start anyway
  ansible.builtin.template:
    src: redis_node.yaml.j2
    dest: /opt/holdfast/redis_node.yaml
    owner: root
    group: root
    mode: "0644"
  vars:
    __redis_node_starting: "{{ __redis_node_plan.actions | map(attribute='id') }}"

# They have no vote to lose yet.
- name: Start the new nodes together and wait until they are healthy
  host_containers:
    services: "{{ __redis_node_never_started }}"
    wait: true
    wait_timeout: "{{ redis_node_start_timeout_seconds | int }}"
  when: __redis_node_never_started | length > 0

- name: Start the other nodes one at a time
  ansible.builtin.include_tasks: start.yml
  loop: "{{ redis_node_nodes | rejectattr('name', 'in', __redis_node_never_started) }}"
  loop_control:
    loop_var: node
    label: "{{ node.name }}"
