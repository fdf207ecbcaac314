- name: Remove the note of the change
  ansible.builtin.file:
    path: "{{ __membership_note_file }}"
    state: absent
