baseline_admin_networks: "{{ firewall_admin_networks | default([]) }}"
baseline_extra_ca_certificates: ""
baseline_journal_max_bytes: 1073741824
baseline_keeps_time: true
baseline_known_hosts_file: ""
baseline_ntp_servers: []
baseline_operators_directory: ""
baseline_root_login: auto
baseline_ssh_rollback_seconds: 120
baseline_sysctl:
  vm.overcommit_memory: 1
  net.core.somaxconn: 4096
  net.ipv4.tcp_syncookies: 1
  net.ipv4.conf.*.accept_redirects: 0
  net.ipv4.conf.*.send_redirects: 0
  net.ipv4.conf.*.accept_source_route: 0
  net.ipv6.conf.*.accept_redirects: 0
  kernel.dmesg_restrict: 1
  kernel.kptr_restrict: 2
