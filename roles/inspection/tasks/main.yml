- name: Inspect the running host
  inspect_host:
    expected: "{{ inspection_expected }}"
  register: inspection_found
  # Outside check mode, the repair is the change.
  changed_when: ansible_check_mode and inspection_found.differences | length > 0
