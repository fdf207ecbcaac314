- name: Remove the recovery record
  ansible.builtin.file:
    path: "{{ __recovery_record_file }}"
    state: absent
