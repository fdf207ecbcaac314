- name: Write the recovery record
  ansible.builtin.copy:
    content: |
      {{ recovery_plan | combine({'activated': recovery_plan.activated or recovery_activated | bool}) | to_json }}
    dest: "{{ __recovery_record_file }}"
    owner: root
    group: root
    mode: "0644"
