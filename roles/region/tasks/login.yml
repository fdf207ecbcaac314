- name: Check SSH connectivity and the host key
  ansible.builtin.import_role:
    name: network
    tasks_from: host_key
    rolespec_validate: false
  vars:
    network_ssh_hosts: ["{{ region_login_host }}"]
