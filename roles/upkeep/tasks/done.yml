- name: Remove the maintenance marker
  ansible.builtin.file:
    path: "{{ __upkeep_mark }}"
    state: absent
