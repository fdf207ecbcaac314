- name: Install dnspython
  ansible.builtin.apt:
    name: python3-dnspython
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __dns_failover_packages
