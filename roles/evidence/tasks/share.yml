- name: Exchange run records with the monitor
  share_records:
    local: "{{ evidence_directory }}"
    directory: "{{ evidence_records_directory }}"
