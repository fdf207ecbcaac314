- name: Take the lock and start the record
  ansible.builtin.import_tasks: open.yml
