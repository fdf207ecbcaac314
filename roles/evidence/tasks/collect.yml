# Downloads the records that hosts write by themselves. The monitors get them with the next exchange of run records.
- name: Download the records of automatic failovers
  share_records:
    local: "{{ evidence_directory }}"
    directory: "{{ __evidence_failovers_directory }}"
  check_mode: true  # uploads nothing

- name: Download the records of scheduled restore tests
  share_records:
    local: "{{ evidence_directory }}"
    directory: "{{ __evidence_restore_tests_directory }}"
  check_mode: true
