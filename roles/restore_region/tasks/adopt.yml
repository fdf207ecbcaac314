# Reactivates the region: at the new epoch once all nodes are restored and running, or unchanged if the restore is
# abandoned. One host acts for the region. Safe to repeat. Needs open.yml of role evidence in the same run.
- name: Renew the lock after loading the data
  ansible.builtin.import_role:
    name: evidence
    tasks_from: renew

- name: Lift the fence of the abandoned run
  ansible.builtin.include_tasks: abandon.yml
  when: restore_region_plan.abandon != ''

- name: Activate the region at the new epoch
  holdfast_command:
    argv: >-
      {{ __restore_region_adopt_command + __restore_region_target_option + __restore_region_confirmation
         + restore_region_without | map('regex_replace', '^', '--without=') }}
  vars:
    __restore_region_adopt_command:
      - region
      - adopt
      - --epoch={{ restore_region_plan.adopt }}
      - --reason={{ restore_region_reason }}
  register: __restore_region_adopted
  run_once: true
  # A node that has just loaded its data may be briefly unreachable.
  until: __restore_region_adopted.rc == 0
  retries: 5
  delay: 1
  when: not ansible_check_mode and restore_region_plan.abandon == '' and not restore_region_plan.serves
