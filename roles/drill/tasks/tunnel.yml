# For the hosts that a partition will isolate. It leaves SSH open, but not the outer packets of a VPN that carries it.
- name: Find out how SSH reaches the host
  drill_tunnel:
    address: "{{ ansible_host | default(inventory_hostname) }}"
  become: false
  vars:
    ansible_become: false  # its value in the inventory overrides `become: false`
  register: __drill_connection

- name: Check that the partition would not cut this connection
  ansible.builtin.assert:
    that: __drill_connection.tunnel == ''
    fail_msg: >-
      The drill was not started, because SSH reaches {{ inventory_hostname }} through {{ __drill_connection.tunnel }}.
      A partition would cut that, so the drill could not end its fault. Use -e fault=power, or connect to the host's own
      address, directly or through a jump host.
    quiet: true
