# Sets __firewall_reached_port. Only the host knows it: an SSH configuration, a jump host or port forwarding may lie in between.
- name: Read the port on which this connection reached the SSH server
  ansible.builtin.command: printenv SSH_CONNECTION
  # sudo drops the variable. The keyword alone would lose against ansible_become in the inventory.
  become: false
  vars: {ansible_become: false}
  register: __firewall_connection
  changed_when: false
  failed_when: __firewall_connection.rc not in [0, 1]
  check_mode: false
