- name: Create the directory for restore records
  ansible.builtin.file:
    path: "{{ __restore_region_records }}"
    state: directory
    mode: "0755"

- name: Mark the restore as finished
  ansible.builtin.copy:
    content: |
      {{ __restore_region_record | combine({'ended': true, 'abandoned': restore_region_plan.abandon != ''}) | to_json }}
    dest: "{{ __restore_region_records }}/{{ restore_region_plan.run }}.json"
    mode: "0644"
  when: not ansible_check_mode
