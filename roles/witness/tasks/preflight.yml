- name: Check that automatic failover is possible
  ansible.builtin.assert:
    that: item.holds
    fail_msg: "witness_wanted is true, but {{ item.otherwise }} Or set witness_wanted to false."
    quiet: true
  loop:
    - holds: "{{ witness_regions | length == 2 }}"
      otherwise: there is no standby region. Add one.
    - holds: "{{ witness_region == '' }}"
      otherwise: "{{ inventory_hostname }} is in {{ witness_region }} and would be lost with it. Use an operations host outside both regions."
    - holds: "{{ witness_clients_follow | bool }}"
      otherwise: DNS could not follow a failover. Set public_domain and use dns_failover_provider gdnsd, or use a load balancer.
  loop_control:
    label: "{{ item.holds }}"
