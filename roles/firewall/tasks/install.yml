- name: Check whether nftables is installed
  ansible.builtin.command:
    argv: "{{ ['dpkg-query', '--show', '--showformat=${db:Status-Status} '] + ['nftables'] }}"
  register: __firewall_found_packages
  changed_when: false
  failed_when: __firewall_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install nftables
  ansible.builtin.apt:
    name: nftables
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __firewall_packages
  when: __firewall_found_packages.stdout != 'installed '

# Debian's own unit begins with `flush ruleset`, which would delete Docker's rules.
- name: Mask nftables.service, which would flush Docker's rules
  ansible.builtin.systemd_service:
    name: nftables.service
    enabled: false
    masked: true
  when: not (ansible_check_mode and __firewall_packages is changed)
