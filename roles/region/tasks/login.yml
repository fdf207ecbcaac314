# Whether SSH lets somebody into region_login_host, from the control machine: its key is compared as ever, and nothing is accepted. Needs no host that answers.
- name: Read the host's SSH handshake
  ansible.builtin.command:
    cmd: >-
      ssh -oBatchMode=yes -oConnectTimeout=10 -oControlMaster=no -oControlPath=none -oPreferredAuthentications=none
      {{ __region_ways[0][2] }} {{ '-p ' ~ __region_ways[0][1] if __region_ways[0][1] else '' }} {{ __region_ways[0][0] | quote }} true
  vars: {__region_asked: ["{{ region_login_host }}"]}
  register: __region_greeting
  changed_when: false
  failed_when: false  # nobody gets in without a key; the next task reads how far it came
  check_mode: false
  delegate_to: localhost
  become: false

- name: Check SSH connectivity and the host key
  ansible.builtin.assert:
    that: not __region_login_fault
    fail_msg: "{{ __region_login_fault | trim }} Nothing was changed."
    quiet: true
