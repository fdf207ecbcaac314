# For a control machine that cannot act as a client.
- name: Find the zones that answer
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  vars:
    network_ssh_hosts: "{{ safeguards_zone_hosts }}"
  run_once: true

- name: Ask each zone's edge from its own host
  zone_checks:
    zone: "{{ item | extract(hostvars, 'safeguards_zone') }}"
    server_name: "{{ item }}"
    serving: true
    seconds: 10
  delegate_to: "{{ item }}"
  loop: "{{ network_ssh_probe.answering }}"
  register: __safeguards_asked
  become: true
  run_once: true

- name: Check that some zone serves each mode
  ansible.builtin.assert:
    that: __safeguards_asked.results | unserved_modes | length == 0
    fail_msg: >-
      No zone serves {{ __safeguards_asked.results | unserved_modes | join(' or ') }}.
      See: holdfast-deploy health -i {{ inventory_dir | quote }}
    quiet: true
  run_once: true
