- name: Find the backups
  ansible.builtin.import_tasks: find.yml
