- name: Connect to the other hosts' ports
  network_connect:
    targets: "{{ __network_targets | map(attribute='target') | list }}"
    seconds: 5
  register: __network_ports

- name: Assert that no port is blocked
  ansible.builtin.assert:
    that: __network_blocked | length == 0
    fail_msg: >-
      {{ inventory_hostname }} cannot reach {{ __network_blocked | join(', ') }}. Allow these ports in your
      provider's security groups; this prints the rules: holdfast-deploy ports -i {{ inventory_dir | quote }}.
      Zones of one region need a direct route, by peering, a VPN or public addresses on their interfaces. If two regions
      have no route between their private addresses, set private_network (docs/networks.md). {{ __network_state_note }}
    quiet: true
  vars:
    __network_blocked: "{{ __network_targets | network_blocked(__network_ports.answers) }}"
