# Finds the port on which Ansible reaches sshd (__firewall_reached_port). Ask the host, because an SSH configuration, a
# jump host or port forwarding can make it differ from the inventory's port.
- name: Read the port on which this connection reached the SSH server
  ansible.builtin.command: printenv SSH_CONNECTION
  # sudo drops SSH_CONNECTION. Set ansible_become too, because its value in the inventory overrides `become: false`.
  become: false
  vars:
    ansible_become: false
  register: __firewall_connection
  changed_when: false
  failed_when: __firewall_connection.rc not in [0, 1]
  check_mode: false
