- name: Install rsyslog and logrotate
  host_packages:
    name: [rsyslog, logrotate]
  register: __logs_packages
