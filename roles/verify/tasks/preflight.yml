- name: Assert that the network checks run from another host
  ansible.builtin.assert:
    that: verify_from not in ['', inventory_hostname]
    fail_msg: >-
      verify_from is '{{ verify_from }}'. Set it to another inventory host: a host cannot test its own firewall.
    quiet: true
