# Undoes isolate.yml. Dropped connections are not restored, so clients must reconnect.
- name: Remove the isolation rules file
  ansible.builtin.file:
    path: /etc/holdfast/firewall/isolation.nft
    state: absent

- name: Check whether the host is isolated
  ansible.builtin.command: nft list tables inet
  register: __firewall_tables
  changed_when: false
  check_mode: false

- name: End the isolation
  ansible.builtin.command: nft delete table inet holdfast_isolation
  changed_when: true
  when: "'inet holdfast_isolation' in __firewall_tables.stdout and not ansible_check_mode"
