- name: Remove the change marker
  ansible.builtin.file:
    path: "{{ __membership_note_file }}"
    state: absent
