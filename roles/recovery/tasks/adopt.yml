# --confirm: Preflight found the other region's hosts empty, and its nodes may be loading their first sync.
- name: Activate the region at the new epoch
  ansible.builtin.command:
    argv: "{{ ['holdfast', 'region', 'adopt', '--epoch=' ~ recovery_plan.epoch, '--to=' ~ recovery_plan.to, '--confirm=' ~ recovery_plan.region,
      '--reason=recovered from backups'] + recovery_plan.emptied | map('regex_replace', '^', '--without=') }}"
  register: __recovery_adoption
  run_once: true
  changed_when: true
  # A node that has just loaded its data may be briefly unreachable.
  until: __recovery_adoption.rc == 0
  retries: 5
  delay: 1
