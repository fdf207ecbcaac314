# Checks from the control machine that region_login_host accepts SSH and has a known host key. Never adds a key to known_hosts, and needs no
# reachable host.
- name: Read the host's SSH handshake
  ansible.builtin.command:
    cmd: >-
      ssh -oBatchMode=yes -oConnectTimeout=10 -oControlMaster=no -oControlPath=none -oPreferredAuthentications=none
      {{ __region_ssh_routes[0][2] }} {{ '-p ' ~ __region_ssh_routes[0][1] if __region_ssh_routes[0][1] else '' }} {{ __region_ssh_routes[0][0] | quote }} true
  vars: {__region_ssh_hosts: ["{{ region_login_host }}"]}
  register: __region_greeting
  changed_when: false
  failed_when: false  # no login key is offered, so ssh fails; the next task checks at which step
  check_mode: false
  delegate_to: localhost
  become: false

- name: Check SSH connectivity and the host key
  ansible.builtin.assert:
    that: not __region_login_fault
    fail_msg: "{{ __region_login_fault | trim }} Nothing was changed."
    quiet: true
