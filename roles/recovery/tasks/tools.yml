# Installs the tools for a restore. No app instance, edge or timer starts, so no client or backup sees the empty nodes.
- name: Install the service's image
  ansible.builtin.include_role:
    name: app
    tasks_from: install

- name: Install the `holdfast` command and its settings
  ansible.builtin.include_role:
    name: app
    tasks_from: configure

- name: Set up access to the host's repository
  ansible.builtin.include_role:
    name: backup
    tasks_from: connect
