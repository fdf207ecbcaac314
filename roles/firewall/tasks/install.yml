- name: Install nftables
  host_packages:
    name: nftables
  register: __firewall_packages

# Debian's own unit begins with `flush ruleset`, which would delete Docker's rules.
- name: Mask nftables.service, which would flush Docker's rules
  host_units:
    name: nftables.service
    enabled: false
    masked: true
  when: not (ansible_check_mode and __firewall_packages is changed)
