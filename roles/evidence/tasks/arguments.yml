# A runbook's first step, for `hosts: all` with run_once. It contacts no host, so a wrong command is rejected before
# anything changes.
- name: Check the run's options
  ansible.builtin.import_tasks: preflight.yml

- name: Check the runbook's arguments
  ansible.builtin.assert:
    that: __evidence_wrong | length == 0
    fail_msg: "{{ __evidence_wrong | join(' ') }}"
    quiet: true
  vars:
    __evidence_defined: >-
      {{ query('ansible.builtin.varnames', '^(face|' ~ runbook_arguments | default({}) | join('|') ~ ')$') }}
    __evidence_values: "{{ dict(__evidence_defined | zip(query('ansible.builtin.vars', *__evidence_defined))) }}"
    __evidence_wrong: >-
      {{ runbook_arguments | default({}) | evidence_argument_errors(__evidence_values, groups)
         + evidence_arguments | rejectattr('right') | map(attribute='say') | list }}
