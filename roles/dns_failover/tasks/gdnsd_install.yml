# policy_rc_d stops the package from starting gdnsd, which would listen on every address without a zone.
- name: Install gdnsd, and dnspython for its start gate
  ansible.builtin.apt:
    name: [gdnsd, python3-dnspython]
    state: present
    install_recommends: false
    lock_timeout: 900
    policy_rc_d: 101
  register: __dns_failover_packages
