# For the hosts of both regions. Sets region_switchover_supported. An older release would lift a fence without
# cancelling the switchover.
- name: Check whether the deployed release has the switchover worker
  holdfast_command:
    argv: [switchover, --help]
  register: __region_worker_help
  changed_when: false
  failed_when: __region_worker_help.rc not in [0, 2]
  check_mode: false

- name: Combine the answers of all hosts
  ansible.builtin.set_fact:
    region_switchover_supported: >-
      {{ ansible_play_hosts | map('extract', hostvars, ['__region_worker_help', 'rc']) | max == 0 }}
  run_once: true
