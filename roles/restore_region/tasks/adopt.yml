# This region serves again: under the new epoch, as all nodes were put back and run; or as before, if the run is given up. One host does it for the region.
# May be run again. Needs role evidence's open, in the same run.
- name: Renew the lock after loading the data
  ansible.builtin.import_role: {name: evidence, tasks_from: renew}

- name: Lift the fence of the abandoned run
  ansible.builtin.include_tasks: abandon.yml
  when: restore_region_plan.abandon != ''

- name: Activate the region at the new epoch
  holdfast_command:
    argv: "{{ ['region', 'adopt', '--epoch=' ~ restore_region_plan.adopt, '--reason=' ~ restore_region_reason]
      + __restore_region_put_back + __restore_region_typed + restore_region_without | map('regex_replace', '^', '--without=') }}"
  register: __restore_region_adopted
  run_once: true
  # A node that has just loaded its data may need a moment until it is reached.
  until: __restore_region_adopted.rc == 0
  retries: 5
  delay: 1
  when: not ansible_check_mode and restore_region_plan.abandon == '' and not restore_region_plan.serves
