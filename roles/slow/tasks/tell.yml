# Shows all hosts' measurements as one table. Needs look.yml in the same play.
- name: Combine the measurements
  ansible.builtin.command:
    argv: "{{ __slow_program }}"
    stdin: "{{ __slow_input | to_json }}"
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
