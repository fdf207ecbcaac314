- name: Check whether any node needs to be started or recreated
  host_containers:
    services: "{{ redis_node_nodes | map(attribute='name') }}"
  check_mode: true
  register: __redis_node_plan
  changed_when: __redis_node_plan is changed and ansible_check_mode
  when: not ansible_check_mode or __redis_node_directory.stat.exists

- name: Start or recreate the nodes
  ansible.builtin.include_tasks: roll_out.yml
  when: __redis_node_plan.actions | default([]) | length > 0 and not ansible_check_mode
