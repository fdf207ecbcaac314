- name: Check SSH connectivity
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
