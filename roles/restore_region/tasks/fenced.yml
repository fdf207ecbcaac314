# Checks that every node to be restored is fenced, and lifts the fence otherwise. An unfenced node would acknowledge
# writes until it stops, which would make its saved data useless for an undo. Needs fence.yml of role region.
- name: Read the fence state
  ansible.builtin.import_tasks: ask.yml

- name: Find the nodes that the fence missed
  ansible.builtin.set_fact:
    __restore_region_unfenced: >-
      {{ __restore_region_wanted | difference(__restore_region_seen | restore_region_fenced(restore_region_plan.fence))
      | sort }}
  vars:
    __restore_region_wanted: "{{ restore_region_nodes | map(attribute='name') | difference(restore_region_without) }}"
    __restore_region_seen: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_status') | map(attribute='stdout')
      | map('from_json') | list }}
  when: not ansible_check_mode

# Fence again before lifting the fence. A node that the fence missed would stay at a lower epoch than the others, and
# would have to be wiped.
- name: Complete the fence so that it can be lifted everywhere
  ansible.builtin.include_role:
    name: region
    tasks_from: fence
  when: not ansible_check_mode and __restore_region_unfenced | length > 0

- name: Lift the fence if it missed a node
  holdfast_command:
    argv: "{{ ['region', 'unfence', '--epoch=' ~ restore_region_plan.fence] + __restore_region_confirmation }}"
  register: __restore_region_reopened
  run_once: true
  # 3: the region is active, but the node named in the output needs repair. 6: refused, which the next task reports.
  failed_when: __restore_region_reopened.rc not in [0, 3, 6]
  when: not ansible_check_mode and __restore_region_unfenced | length > 0

- name: Check that every node is fenced
  ansible.builtin.assert:
    that: ansible_check_mode or __restore_region_unfenced | length == 0
    fail_msg: >-
      The fence did not reach {{ __restore_region_unfenced | default([]) | join(', ') }}, so no data was swapped.
      {{ {3: 'The region is serving, but one node needs repair:',
      6: 'The fence was not lifted:'}[__restore_region_reopened.rc | default(0)]
      | default('The region is serving as before, with all its nodes.') }} {{ __restore_region_reopened.stderr
      if __restore_region_reopened.rc | default(0) != 0 else '' }} Bring that node back and run again;
      or cancel the run with -e abandon={{ restore_region_plan.run }} and start a new one with -e without=<node>.
    quiet: true
