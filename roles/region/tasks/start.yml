# Starts the region. Its guards decide whether it serves.
- name: Remove any network isolation
  ansible.builtin.import_role:
    name: firewall
    tasks_from: rejoin

- name: Start the app instances
  ansible.builtin.import_role:
    name: app
    tasks_from: start

- name: Start the edge
  ansible.builtin.import_role:
    name: edge
    tasks_from: unfence
