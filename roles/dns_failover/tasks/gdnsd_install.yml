# policy_rc_d stops the package from starting gdnsd, which would listen on every address without a zone.
- name: Install gdnsd, and dnspython for its start gate
  host_packages:
    name: [gdnsd, python3-dnspython]
    policy_rc_d: 101
  register: __dns_failover_packages
