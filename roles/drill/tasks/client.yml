# Two seconds of reads and writes through DNS, retried until every write succeeds.
- name: Test reads and writes through DNS
  ansible.builtin.shell:
    cmd: |
      set -euo pipefail
      rm -f {{ __drill_out | quote }}
      {{ (__drill_run + ['--rate=10', '--read-rate=10', '--duration=2', '--out=' ~ __drill_out]) | map('quote') | join(' ') }} > /dev/null
      {{ (__drill_python + ['probe', 'report', __drill_out, '--json']) | map('quote') | join(' ') }} | {{ __drill_all_accepted | map('quote') | join(' ') }}
    executable: /bin/bash
  vars:
    __drill_out: "{{ drill_directory }}/verify.jsonl"
  register: __drill_seen
  delegate_to: localhost
  become: false
  run_once: true
  when: not ansible_check_mode and not __drill_cut_off
  changed_when: false
  until: __drill_seen.rc == 0
  retries: 20
  delay: 0

- name: Record that the client test was skipped
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {facts: {outcome: not verified as a client}}}
  run_once: true
  when: not ansible_check_mode and __drill_cut_off
