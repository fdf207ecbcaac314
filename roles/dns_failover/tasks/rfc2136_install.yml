- name: Install dnspython
  host_packages:
    name: python3-dnspython
  register: __dns_failover_packages
