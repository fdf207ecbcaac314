# Sets recovery_host_state, this host's state, for plan.yml. Changes nothing.
- name: Read the recovery record
  ansible.builtin.import_tasks: read.yml

- name: Read the nodes' state
  ansible.builtin.include_role:
    name: redis_node
    tasks_from: observe

- name: Record whether the host is empty
  ansible.builtin.set_fact:
    recovery_host_state:
      name: "{{ inventory_hostname }}"
      unused: "{{ redis_node_unused }}"
      record: "{{ __recovery_record }}"
