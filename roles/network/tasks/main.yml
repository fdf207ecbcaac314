- name: Read the hosts' state
  ansible.builtin.include_tasks: state.yml
  when: __network_host is undefined

- name: Check the connections from a new host to deployed ones
  ansible.builtin.include_tasks: ports.yml
  vars:
    __network_targets: "{{ __network_hosts | network_ports(inventory_hostname, firewalled=true) }}"
    __network_state_note: The hosts' firewalls were updated, but no service was installed on this one.
  when: >-
    network_checks_connections | bool and not __network_host.deployed and not ansible_check_mode
    and __network_targets | length > 0
