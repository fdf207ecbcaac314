- name: Remove the maintenance marker
  ansible.builtin.file:
    path: "{{ __upkeep_marker }}"
    state: absent
