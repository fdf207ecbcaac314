# Checks from the control machine that the first of network_ssh_hosts accepts SSH and has a known host key. Never adds a
# key to known_hosts, and needs no reachable host.
- name: Read the host's SSH handshake
  ansible.builtin.command:
    cmd: >-
      ssh -oBatchMode=yes -oConnectTimeout=10 -oControlMaster=no -oControlPath=none -oPreferredAuthentications=none
      {{ __network_ssh_routes[0][2] }} {{ '-p ' ~ __network_ssh_routes[0][1] if __network_ssh_routes[0][1] else '' }}
      {{ __network_ssh_routes[0][0] | quote }} true
  register: __network_greeting
  changed_when: false
  failed_when: false  # no login key is offered, so ssh fails; the next task checks at which step
  check_mode: false
  delegate_to: localhost
  become: false

- name: Check SSH connectivity and the host key
  ansible.builtin.assert:
    that: not __network_login_fault
    fail_msg: "{{ __network_login_fault | trim }} Nothing was changed."
    quiet: true
