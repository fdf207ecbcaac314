# PEM file on the control machine with this network's private CAs, for hosts and image builds; "" for none. The lab passes on the CAs that an administrator
# added to this machine.
extra_ca_certificates: "{{ lookup('ansible.builtin.fileglob', lab_state_dir ~ '/extra_ca.pem') }}"

# The lab's hosts share this machine's clock and kernel. They set only per-namespace kernel parameters (net.*) and the one that Redis needs, which bin/lab
# down restores.
baseline_keeps_time: false
baseline_sysctl:
  vm.overcommit_memory: 1
  net.core.somaxconn: 4096
  net.ipv4.tcp_syncookies: 1
  net.ipv4.conf.*.accept_redirects: 0
  net.ipv4.conf.*.send_redirects: 0
  net.ipv4.conf.*.accept_source_route: 0
  net.ipv6.conf.*.accept_redirects: 0
# A lab host is a container that exits when its system shuts down, so it is restarted from this machine.
upkeep_restart_command: docker restart --time 60
