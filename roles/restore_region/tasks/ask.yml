# Sets __restore_region_status from `holdfast region status`.
- name: Read the status of both regions
  holdfast_command:
    argv: [region, status]
  register: __restore_region_status
  changed_when: false
  check_mode: false
