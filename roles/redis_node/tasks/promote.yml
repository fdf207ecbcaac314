# Makes this host's nodes primaries. Their guards still decide whether they serve: see `holdfast region promote`.
- name: Persist the role first, so that a restart cannot undo it
  ansible.builtin.import_tasks: primaries.yml

- name: Promote the nodes and verify their role
  ansible.builtin.command:
    argv: >-
      {{ ['docker', 'exec', item.name, 'sh', '-c', __redis_node_promote, 'promote']
      + (__redis_node_closed if redis_node_planned | bool else []) }}
  loop: "{{ redis_node_nodes | rejectattr('name', 'in', redis_node_without) }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_promoted
  changed_when: true
  failed_when: (__redis_node_promoted.stdout_lines | default([]) + ['', ''])[1] != 'master'
  vars:
    __redis_node_closed:
      - "{{ __redis_node_namesakes[item.name].address }}"
      - "{{ __redis_node_namesakes[item.name].port }}"
