# For dr_failover.yml, before a drill's fault.
- name: Skip name servers that are down
  ansible.builtin.import_role:
    name: dns_failover
    tasks_from: reach

- name: Dry-run the DNS change
  ansible.builtin.import_role:
    name: dns_failover
    tasks_from: check_point

- name: Group the working name servers
  ansible.builtin.group_by:
    key: name_servers_working
  changed_when: false
