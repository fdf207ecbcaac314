argument_specs:
  main: &main
    short_description: What every host has, whatever runs on it
    options:
      baseline_admin_networks:
        type: list
        elements: str
        default: "{{ firewall_admin_networks | default([]) }}"
        description: Networks (CIDR or address) that the SSH server never shuts out for failed logins; unless given, those from which SSH is open.
      baseline_extra_ca_certificates:
        type: path
        default: ""
        description: PEM file on the control machine with private CAs that the host shall trust; empty for none.
      baseline_journal_max_bytes:
        type: int
        default: 1073741824
        description: Most room the host's journal takes on disk; what is older is removed.
      baseline_keeps_time:
        type: bool
        default: true
        description: Whether this host sets its own clock (chrony). Only for hosts that share a clock with another system, such as containers, it is false.
      baseline_ntp_servers:
        type: list
        elements: str
        default: []
        description: Time servers; empty for Debian's pool. AP writes are ordered by clocks, so all hosts need the same time.
      baseline_root_login:
        type: str
        default: auto
        choices: [auto, keep, disable]
        description: >-
          Whether root keeps its SSH login by key and its console password. With auto it does on hosts to which Ansible connects as root, or did in an
          earlier run. disable is refused while Ansible connects as root.
      baseline_ssh_rollback_seconds:
        type: int
        default: 120
        description: A change to the SSH server or to root's password is rolled back after this time, unless a new login has confirmed it.
      baseline_sysctl:
        type: dict
        description: >-
          Kernel settings, by name; `*` stands for every network interface, those to come as well. Redis needs vm.overcommit_memory 1 to write its
          AOF base under load. net.ipv4.ip_nonlocal_bind and its twin for IPv6 are 1 unless they are 0 here.
        default:
          vm.overcommit_memory: 1
          net.core.somaxconn: 4096
          net.ipv4.tcp_syncookies: 1
          net.ipv4.conf.*.accept_redirects: 0
          net.ipv4.conf.*.send_redirects: 0
          net.ipv4.conf.*.accept_source_route: 0
          net.ipv6.conf.*.accept_redirects: 0
          kernel.dmesg_restrict: 1
          kernel.kptr_restrict: 2
  preflight: *main
