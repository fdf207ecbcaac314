# For a control machine that cannot act as a client.
- name: Ask each zone's edge from its own host
  zone_checks:
    zone: "{{ item | extract(hostvars, 'safeguards_zone') }}"
    server_name: "{{ item }}"
    serving: true
    seconds: 10
  delegate_to: "{{ item }}"
  loop: "{{ safeguards_zone_hosts }}"
  register: __safeguards_asked
  become: true
  ignore_unreachable: true  # a host that is down serves nothing
  run_once: true

- name: Check that some zone serves each mode
  ansible.builtin.assert:
    that: __safeguards_asked.results | unserved_modes | length == 0
    fail_msg: >-
      No zone serves {{ __safeguards_asked.results | unserved_modes | join(' or ') }}.
      See: holdfast-deploy health -i {{ inventory_dir | quote }}
    quiet: true
  run_once: true
