__baseline_wanted_packages: >-
  {{ ['acl', 'ca-certificates', 'dbus', 'python3-cryptography', 'python3-requests', 'python3-yaml', 'sudo',
  'unattended-upgrades'] + (['chrony'] if baseline_keeps_time | bool else []) }}
# Nodes and edges bind to one address. After a power failure the host may boot before its switch or DHCP server, and
# Docker never retries a container that failed to bind. So allow binding to an address that is not up yet, even if
# baseline_sysctl is set.
__baseline_kernel: "{{ {'net.ipv4.ip_nonlocal_bind': 1, 'net.ipv6.ip_nonlocal_bind': 1} | combine(baseline_sysctl) }}"
__baseline_max_slew_ppm: 10000
# The prefix that comments out the pool line in chrony.conf.
__baseline_disabled_prefix: "#Holdfast uses baseline_ntp_servers: "

# Whether root may still log in over SSH. With `auto`, a root login that an earlier run kept stays enabled, so that a
# run from a personal account does not lock out operators who connect as root.
__baseline_keeps_root: >-
  {{ __baseline_login.user == 'root' or baseline_root_login == 'keep'
  or (baseline_root_login == 'auto' and __baseline_sshd.root_login) }}
__baseline_locks_root: "{{ not (__baseline_keeps_root or __baseline_login.uses_su or __baseline_sshd.root_locked) }}"
__baseline_sshd_config: "{{ lookup('rendered', 'sshd.conf.j2') }}"
