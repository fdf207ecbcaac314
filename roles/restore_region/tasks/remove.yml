- name: Remove the staged data
  ansible.builtin.file:
    path: "{{ __restore_region_staging }}/{{ item }}"
    state: absent
  loop: "{{ restore_region_private_nodes }}"
