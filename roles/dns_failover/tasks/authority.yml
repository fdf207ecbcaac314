# The health checker restarts itself when this file changes.
- name: Install the edges' CA certificate
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', dns_failover_ca_file) }}"
    dest: /etc/holdfast/dns_failover/ca.pem
    owner: root
    group: root
    mode: "0644"
  when: dns_failover_provider == 'gdnsd' and (not ansible_check_mode or dns_failover_ca_file is file)
