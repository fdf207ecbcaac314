# Probes the edges of drill_zones and fails if those in drill_changed do worse than the others or than the baseline (a
# run with drill_changed empty). Sets __drill_judged. A result that transient host load could explain is measured twice.
- name: Probe the edge of each zone
  ansible.builtin.shell:
    cmd: |
      rm -f {{ __drill_judged_file | quote }}
      {{ (__drill_python + ['probe', 'run'] + __drill_targets + __drill_client_arguments + __drill_judged_options)
         | map('quote') | join(' ') }} >&2 || exit 2
      {{ (__drill_python + ['probe', 'judge', __drill_judged_file, '--json'] + __drill_judged_against) | map('quote')
         | join(' ') }}
    executable: /bin/bash
  vars:
    __drill_judged_file: "{{ drill_directory }}/{{ 'judged' if drill_changed else 'before' }}.jsonl"
    __drill_judged_options:
      - --rate=5
      - --read-rate=10
      - --no-handover
      - --remove-keys
      - --duration={{ drill_judge_seconds | int }}
      - --out={{ __drill_judged_file }}
    __drill_judged_against: >-
      {{ (drill_changed or drill_zones | map(attribute='zone')) | map('regex_replace', '^', '--changed=') | list
         + ['--before=' ~ drill_directory ~ '/before.jsonl'] }}
    __drill_targets: "{{ drill_zones | probe_targets }}"
  register: __drill_judging
  changed_when: false
  failed_when: __drill_judging.rc not in [0, 3, 4]
  until: __drill_judging.rc != 4
  retries: 1
  delay: 0
  delegate_to: localhost
  become: false
  run_once: true
  when: not ansible_check_mode

- name: Parse the results
  ansible.builtin.set_fact:
    __drill_judged: "{{ __drill_judging.stdout | default('{}', true) | from_json }}"
  run_once: true

- name: Save the results in the evidence directory
  ansible.builtin.copy:
    content: "{{ __drill_judged | to_nice_json }}\n"
    dest: "{{ drill_directory }}/judged.json"
    mode: "0644"
  delegate_to: localhost
  become: false
  run_once: true
  when: not ansible_check_mode

- name: Check for a regression
  ansible.builtin.assert:
    that: __drill_judged.worse | default([]) | length == 0
    fail_msg: >-
      Clients see a regression in {{ drill_changed | map('regex_replace', '^', 'zone ') | join(' and ') }}.
      {{ __drill_judged.worse | join('. ') }}.
    quiet: true
  run_once: true
