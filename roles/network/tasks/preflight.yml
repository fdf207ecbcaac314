- name: Read the hosts' state
  ansible.builtin.import_tasks: state.yml

- name: Check the addresses and the declared round trip
  assert_all:
    checks:
      - that: __network_problems | length == 0
        fail_msg: "{{ __network_problems | join(' ') }}"

      - that: network_round_trip_ms | string is match('[0-9]+([.][0-9]+)?$')
        fail_msg: "zone_round_trip_ms is '{{ network_round_trip_ms }}'. Use milliseconds without a unit, such as 80."
  vars:
    __network_problems: "{{ __network_hosts | network_address_problems(inventory_hostname) }}"

- name: Check the public addresses
  ansible.builtin.include_tasks: public.yml
  vars:
    __network_probes: "{{ __network_hosts | network_public_probes }}"
  run_once: true
  when: network_checks_connections | bool and __network_probes | length > 0

- name: Check the connections to new hosts
  ansible.builtin.include_tasks: ports.yml
  vars:
    __network_targets: "{{ __network_hosts | network_ports(inventory_hostname, firewalled=false) }}"
    __network_state_note: Nothing was changed.
  when: network_checks_connections | bool and __network_targets | length > 0

- name: Check round trips and packet sizes
  ansible.builtin.include_tasks: distance.yml
  when: network_checks_connections | bool
