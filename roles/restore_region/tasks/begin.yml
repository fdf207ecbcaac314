# Records the restore, so that running the runbook again resumes it. The record is kept afterwards for an undo.
- name: Create the directory for restore records
  ansible.builtin.file:
    path: "{{ __restore_region_records }}"
    state: directory
    mode: "0755"

- name: Mark the restore as started
  ansible.builtin.copy:
    content: "{{ __restore_region_record | combine({'ended': false}) | to_json }}\n"
    dest: "{{ __restore_region_records }}/{{ restore_region_plan.run }}.json"
    mode: "0644"
  when: not ansible_check_mode and restore_region_plan.abandon == '' and not restore_region_plan.adopted
