- name: Check that automatic failover is possible
  ansible.builtin.assert:
    that: item.holds
    fail_msg: "witness_wanted is true, but {{ item.otherwise }} Or set witness_wanted to false."
    quiet: true
  loop:
    - holds: "{{ witness_regions | length == 2 }}"
      otherwise: there is no standby region. Add one.
    - holds: "{{ witness_region == '' }}"
      otherwise: >-
        {{ inventory_hostname }} is in {{ witness_region }} and would be lost with it.
        Use an operations host outside both regions.
    - holds: "{{ witness_clients_follow | bool }}"
      otherwise: >-
        DNS could not follow a failover. Set public_domain and use dns_failover_provider gdnsd on name servers that are
        not all in one region, or use a load balancer.
    - holds: "{{ witness_left_out_of | length == 0 }}"
      otherwise: >-
        the inventory overrides {{ witness_left_out_of | join(', ') }} without the witness, which would miss
        certificates or new passwords. Remove the overrides: the defaults cover every host.
    - holds: "{{ witness_logins_match | bool }}"
      otherwise: >-
        {{ inventory_hostname }} has other values for redis_node_service_password or redis_node_operator_password than
        the zones. Set them in group_vars/all.
  loop_control:
    label: "{{ item.holds }}"
