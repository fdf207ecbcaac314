- name: Remove the change marker
  ansible.builtin.file:
    path: "{{ __membership_marker_file }}"
    state: absent
