# Sets region_auto_failover from `holdfast region auto`. The state is unknown if that fails, as in an older release.
- name: Read the state of automatic failover
  holdfast_command:
    argv: [region, auto]
  register: __region_auto_status
  changed_when: false
  failed_when: false  # must not block a manual failover
  check_mode: false
  run_once: true

- name: Parse the state of automatic failover
  ansible.builtin.set_fact:
    region_auto_failover: >-
      {{ __region_auto_status.stdout | from_json if __region_auto_status.rc == 0
         else {'state': 'unknown', 'reason': __region_auto_status.stderr, 'claimable': false} }}
