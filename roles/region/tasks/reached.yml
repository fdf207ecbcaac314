# Probes each host over a new SSH connection, for roles that change access. network_ssh_probe.answering lists the host on success.
- name: Check that the host accepts a new SSH connection
  ansible.builtin.import_tasks: answers.yml
  vars: {__region_ssh_hosts: ["{{ inventory_hostname }}"], __region_ssh_seconds: 15}
