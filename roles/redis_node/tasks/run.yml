- name: Check whether the containers are up to date
  compose_status:
    project_src: /opt/holdfast
    services: "{{ redis_node_nodes | map(attribute='name') }}"
  register: __redis_node_containers_status

- name: Check whether any node needs to be started or recreated
  community.docker.docker_compose_v2:
    project_src: /opt/holdfast
    check_files_existing: false
    services: "{{ redis_node_nodes | map(attribute='name') }}"
    pull: never
    remove_orphans: false
  check_mode: true
  register: __redis_node_plan
  when:
    - not __redis_node_containers_status.current
    - not ansible_check_mode or __redis_node_directory.stat.exists
  changed_when: __redis_node_plan is changed and ansible_check_mode

- name: Clean up after an interrupted run
  ansible.builtin.include_role:
    name: docker_engine
    tasks_from: settled
  when: __redis_node_plan.actions | default([]) | length > 0 and not ansible_check_mode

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
  when: __redis_node_plan.actions | default([]) | length > 0 and not ansible_check_mode

- name: Start the nodes one at a time
  ansible.builtin.include_tasks: start.yml
  loop: "{{ redis_node_nodes }}"
  loop_control:
    loop_var: node
    label: "{{ node.name }}"
  when: __redis_node_plan.actions | default([]) | length > 0 and not ansible_check_mode
