- name: Check that the host accepts a new SSH connection
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  vars:
    network_ssh_hosts: ["{{ inventory_hostname }}"]
    network_ssh_timeout_seconds: 15
