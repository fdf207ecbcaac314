# What make.yml has built beside the nodes' data, and nobody will exchange.
- name: Remove the staged data
  ansible.builtin.file:
    path: "{{ __restore_place }}/{{ item.0 }}{{ item.1 }}"
    state: absent
  loop: "{{ restore_nodes | product(['', '.store']) }}"
  loop_control:
    label: "{{ item.0 }}{{ item.1 }}"
