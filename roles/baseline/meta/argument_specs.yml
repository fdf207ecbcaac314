argument_specs:
  main: &main
    short_description: Base packages, kernel settings, SSH hardening, security updates and time synchronization
    options:
      baseline_admin_networks:
        type: list
        elements: str
        default: "{{ firewall_admin_networks | default([]) }}"
        description: >-
          Networks (CIDR or address) that sshd never penalizes for failed logins.
          Defaults to the networks that the firewall allows to use SSH.
      baseline_extra_ca_certificates:
        type: path
        default: ""
        description: PEM file on the control machine with private CAs for the host to trust; empty for none.
      baseline_journal_max_bytes:
        type: int
        default: 1073741824
        description: Maximum disk space for the journal.
      baseline_keeps_time:
        type: bool
        default: true
        description: >-
          Whether the host runs chrony. Set to false only for hosts that share another system's clock, such as
          containers.
      baseline_known_hosts_file:
        type: path
        default: ""
        description: File on the control machine in which to record the hosts' SSH keys; empty for none.
      baseline_operators_directory:
        type: path
        default: ""
        description: >-
          Directory on the control machine with a file NAME.pub for each operator, whose keys are installed for the user
          that Ansible connects as.
      baseline_ntp_servers:
        type: list
        elements: str
        default: []
        description: NTP servers; empty for Debian's pool. AP writes are ordered by timestamp, so clocks must agree.
      baseline_root_login:
        type: str
        default: auto
        choices: [auto, keep, disable]
        description: >-
          Whether root keeps its SSH login by key and its console password. With auto it does on hosts to which Ansible
          connects as root, or did in an earlier run. disable is refused while Ansible connects as root.
      baseline_ssh_rollback_seconds:
        type: int
        default: 120
        description: >-
          A change to the SSH server or to root's password is rolled back after this time, unless a new login has
          confirmed it.
      baseline_sysctl:
        type: dict
        description: >-
          Kernel settings by name; `*` matches every network interface, including future ones.
          Redis needs vm.overcommit_memory 1 to rewrite its AOF under load. The IPv4 and IPv6 ip_nonlocal_bind settings
          are 1 unless set to 0 here.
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
  compare:
    short_description: Internal. Find out whether the kernel settings would change
    options: {}
  kernel_trial:
    short_description: Internal. Load the kernel settings, so that reverting the edit or a reboot undoes them
    options: {}
  kernel:
    short_description: Internal. Load the kernel settings, and keep them
    options: {}
