# --confirm is needed because the other region's nodes may be loading their first sync. It is safe, because Preflight
# found their hosts empty.
- name: Activate the region at the new epoch
  ansible.builtin.command:
    argv: "{{ __recovery_adopt_command + recovery_plan.emptied | map('regex_replace', '^', '--without=') }}"
  vars:
    __recovery_adopt_command:
      - holdfast
      - region
      - adopt
      - --epoch={{ recovery_plan.epoch }}
      - --to={{ recovery_plan.to }}
      - --confirm={{ recovery_plan.region }}
      - --reason=recovered from backups
  register: __recovery_adoption
  run_once: true
  changed_when: true
  # A node that has just loaded its data may be briefly unreachable.
  until: __recovery_adoption.rc == 0
  retries: 5
  delay: 1
