- name: Check whether rsyslog and logrotate are installed
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status} ", rsyslog, logrotate]
  register: __logs_found_packages
  changed_when: false
  failed_when: __logs_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install rsyslog and logrotate
  ansible.builtin.apt:
    name: [rsyslog, logrotate]
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __logs_packages
  when: __logs_found_packages.stdout.split() != ['installed', 'installed']
