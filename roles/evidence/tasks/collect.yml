# They reach the monitors with the next exchange of run records.
- name: Download the records of automatic failovers
  share_records:
    local: "{{ evidence_directory }}"
    directory: /var/lib/holdfast-failover
  check_mode: true  # uploads nothing
