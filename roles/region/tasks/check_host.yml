- name: Check Docker and the disk
  region_host:
    directory: "{{ evidence_lock_file | default('/etc/holdfast/runbook.lock') | dirname }}"
    timeout_seconds: "{{ region_probe_timeout_seconds | int }}"
  register: __region_host
