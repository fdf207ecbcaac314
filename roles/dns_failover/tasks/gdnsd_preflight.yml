- name: Check the bind address
  ansible.builtin.assert:
    that: dns_failover_bind_address is match(__dns_failover_v4) and dns_failover_bind_address != '0.0.0.0'
    fail_msg: >-
      dns_failover_bind_address is {{ dns_failover_bind_address }}; set it to the IPv4 address on which this host serves
      DNS.
    quiet: true

- name: List the listeners on port 53
  ansible.builtin.command: ss -Hlntup sport = :53
  register: __dns_failover_listeners
  changed_when: false
  check_mode: false

# systemd-resolved listens on 127.0.0.53 and 127.0.0.54 only and does no harm.
- name: Check that port 53 is free or used by gdnsd
  ansible.builtin.assert:
    that: __dns_failover_others | length == 0
    fail_msg: >-
      Port 53 of {{ dns_failover_bind_address }} is in use on {{ inventory_hostname }}:
      {{ __dns_failover_others | join('; ') }}. Stop that process, or bind it to an address other than
      dns_failover_bind_address.
    quiet: true
  vars:
    __dns_failover_others: "{{ __dns_failover_listeners.stdout_lines | dns_port_conflicts(dns_failover_bind_address) }}"
