# Discards the data that make.yml staged.
- name: Remove the staged data
  ansible.builtin.file:
    path: "{{ __restore_staging }}/{{ item.0 }}{{ item.1 }}"
    state: absent
  loop: "{{ restore_nodes | product(['', '.store']) }}"
  loop_control:
    label: "{{ item.0 }}{{ item.1 }}"
