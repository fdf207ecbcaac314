# Whether each host is reached by a new connection, for roles that change who gets in: __region_answers.answering holds it or nothing.
- name: Check that the host accepts a new SSH connection
  ansible.builtin.import_tasks: answers.yml
  vars: {__region_asked: ["{{ inventory_hostname }}"], __region_patience_seconds: 15}
