# What look.yml of the same play has read, of all its hosts, as one table.
- name: Combine the measurements
  ansible.builtin.command:
    argv: "{{ __slow_program }}"
    stdin: "{{ __slow_told | to_json }}"
  register: __slow_report
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false
  run_once: true

- name: Show the latency of each part
  ansible.builtin.debug:
    msg: "{{ __slow_report.stdout_lines }}"
  run_once: true
