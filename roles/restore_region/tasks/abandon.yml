# Abandons a restore that has swapped no data, so that the region serves as before. Safe to repeat. Needs region_epoch
# for the fence.
- name: Read the fence state
  ansible.builtin.import_tasks: ask.yml

# Every host queries all nodes, and another host may reach nodes that this one cannot.
- name: Combine the views of all hosts
  ansible.builtin.set_fact:
    __restore_region_still_fenced: "{{ __restore_region_seen | restore_region_fenced(restore_region_plan.fence) }}"
    __restore_region_lifted: "{{ __restore_region_seen | restore_region_lifted(restore_region_plan.fence) }}"
  vars:
    __restore_region_seen: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_status') | map(attribute='stdout')
      | map('from_json') | list }}

# The fence may have reached only one node. Lifting it needs a majority, and the missed nodes would stay at a lower
# epoch.
- name: Complete the fence so that it can be lifted everywhere
  ansible.builtin.include_role:
    name: region
    tasks_from: fence
  when: not ansible_check_mode and __restore_region_still_fenced | length > 0 and __restore_region_lifted | length == 0

- name: Lift the fence
  holdfast_command:
    argv: "{{ ['region', 'unfence', '--epoch=' ~ restore_region_plan.fence] + __restore_region_confirmation }}"
  register: __restore_region_reopened
  run_once: true
  # 3: the region is active, but the node named in the output needs repair.
  failed_when: __restore_region_reopened.rc not in [0, 3]
  when: not ansible_check_mode and __restore_region_still_fenced | length > 0
