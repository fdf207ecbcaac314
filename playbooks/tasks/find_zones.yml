- name: Find the zones that answer
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  vars:
    network_ssh_hosts: "{{ groups.zones | difference([inventory_hostname]) }}"

- name: Note those zones
  ansible.builtin.set_fact:
    answering_zones: "{{ network_ssh_probe.answering }}"
