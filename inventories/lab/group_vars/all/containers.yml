# Every difference between the lab and an inventory from `holdfast-deploy init`. A setting that only the lab has can
# hide a fault.

# Containers share this machine's clock.
baseline_keeps_time: false
# Containers share this machine's kernel, so set only namespaced parameters and vm.overcommit_memory, which Redis needs.
# bin/lab down restores the latter.
baseline_sysctl:
  vm.overcommit_memory: 1
  net.core.somaxconn: 4096
  net.ipv4.tcp_syncookies: 1
  net.ipv4.conf.*.accept_redirects: 0
  net.ipv4.conf.*.send_redirects: 0
  net.ipv4.conf.*.accept_source_route: 0
  net.ipv6.conf.*.accept_redirects: 0
# The kernel accepts no audit rules from a container.
audit_owns_kernel: false
# Waive the check for kernel audit rules, which a container cannot load.
verify_accepted: {The kernel records changes of rights and settings: containers share one kernel}
# Six nodes share this machine's memory.
redis_node_maxmemory_bytes: 536870912
# Restart through Docker, because a container exits instead of rebooting.
upkeep_restart_command: docker restart --time 60
# A container has no power switch, so this script simulates a power loss.
drill_power_off_command: sh {{ playbook_dir }}/../cli/holdfast_cli/lab/power-off.sh
# Starting the container simulates powering on.
drill_power_on_command: docker start
# The hosts are disposable.
drills_allowed: true
# Each new lab has new host keys at the same addresses, so they stay out of ~/.ssh/known_hosts.
ansible_ssh_common_args: -o UserKnownHostsFile={{ production_state_dir }}/ssh/known_hosts -o IdentitiesOnly=yes
# The hosts reach package mirrors through this machine's network, so they need its private CAs, if it has any.
extra_ca_certificates: "{{ lookup('ansible.builtin.fileglob', production_state_dir ~ '/extra_ca.pem') }}"
# Allow deploying an older checkout: the lab follows whichever branch is checked out.
accept_stale_checkout: true
