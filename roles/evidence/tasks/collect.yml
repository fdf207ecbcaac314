# They reach the monitors with this run's own record.
- name: Download the records of automatic failovers
  share_records:
    local: "{{ evidence_directory }}"
    directory: /var/lib/holdfast-failover
  check_mode: true  # uploads nothing
