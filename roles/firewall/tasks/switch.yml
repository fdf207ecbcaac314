- name: Load the rules and check SSH
  ansible.builtin.import_tasks: load.yml
  when: not ansible_check_mode

- name: Keep the rules
  ansible.builtin.import_tasks: confirm.yml
  when: not ansible_check_mode
