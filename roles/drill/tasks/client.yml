# Two seconds of reads and writes through DNS, retried until every write succeeds. Each attempt removes its keys.
#
# drill_defer_key_removal leaves that to remove_keys.yml. A failover needs it: once the new region has collected a
# tombstone, the comparison reports each unreplicated new key as a conflict, and replay=safe skips it.
- name: Test reads and writes through DNS
  ansible.builtin.shell:
    cmd: |
      set -euo pipefail
      rm -f {{ __drill_out | quote }}
      {{ (__drill_run + __drill_client_options + __drill_deferral) | map('quote') | join(' ') }} > /dev/null
      {{ (__drill_python + ['probe', 'report', __drill_out, '--json']) | map('quote')
         | join(' ') }} | {{ __drill_all_accepted | map('quote') | join(' ') }}
    executable: /bin/bash
  vars:
    __drill_out: "{{ drill_directory }}/verify.jsonl"
    __drill_client_options: [--rate=10, --read-rate=10, --duration=2, --remove-keys, "--out={{ __drill_out }}"]
    __drill_deferral: >-
      {{ ['--defer-removal'] if __drill_client_keeps_keys | default(drill_defer_key_removal | bool) else [] }}
  register: __drill_seen
  delegate_to: localhost
  become: false
  run_once: true
  when: not ansible_check_mode and not __drill_cut_off
  changed_when: false
  until: __drill_seen.rc == 0
  retries: "{{ __drill_client_retries | default(20) }}"
  delay: 0

- name: Record that the client test was skipped
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts:
          outcome: not verified as a client
  run_once: true
  when: not ansible_check_mode and __drill_cut_off

# A failover or restore has done all that it can, whereas voluntary work must not pass if it took the service down.
- name: Check from the hosts that the service is up
  ansible.builtin.include_role:
    name: safeguards
    tasks_from: any_serving
    rolespec_validate: false
  when: not ansible_check_mode and __drill_cut_off and not evidence_current_run.emergency | default(false)
