# Sets region_status from `holdfast region status`.
- name: Read the status of both regions
  holdfast_command:
    argv: [region, status]
  register: __region_status
  changed_when: false
  check_mode: false

- name: Parse the status
  ansible.builtin.set_fact:
    region_status: "{{ __region_status.stdout | from_json }}"
