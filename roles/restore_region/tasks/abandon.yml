# A run that has put nothing back is given up: the region serves as before. May be run again. Needs the epoch of role region's fence.
- name: Read the fence state
  ansible.builtin.import_tasks: ask.yml

# The other hosts may know what this one does not see: each of them asks all nodes.
- name: Combine the views of all hosts
  ansible.builtin.set_fact:
    __restore_region_still: "{{ __restore_region_seen | restore_region_fenced(restore_region_plan.fence) }}"
    __restore_region_lifted: "{{ __restore_region_seen | restore_region_lifted(restore_region_plan.fence) }}"
  vars:
    __restore_region_seen: "{{ ansible_play_hosts | map('extract', hostvars, '__restore_region_status') | map(attribute='stdout') | map('from_json') | list }}"

# It may have reached one node only: then there is no majority that it could be taken back on, and the others would stay below.
- name: Complete the fence so that it can be lifted everywhere
  ansible.builtin.include_role: {name: region, tasks_from: fence}
  when: not ansible_check_mode and __restore_region_still | length > 0 and __restore_region_lifted | length == 0

- name: Lift the fence
  holdfast_command:
    argv: "{{ ['region', 'unfence', '--epoch=' ~ restore_region_plan.fence] + __restore_region_typed }}"
  register: __restore_region_reopened
  run_once: true
  # 3: it serves, but for a node that must be healed; the output names it.
  failed_when: __restore_region_reopened.rc not in [0, 3]
  when: not ansible_check_mode and __restore_region_still | length > 0
