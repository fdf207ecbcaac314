# For a host whose address changes: sets upkeep_old_host_running if the old machine still runs nodes. Run on another
# host of the region, which still uses the old address. Changes nothing.
- name: Check whether the nodes still run at the old address
  ansible.builtin.command: holdfast region status
  register: __upkeep_status
  changed_when: false
  check_mode: false

- name: Record whether the old host is running
  ansible.builtin.set_fact:
    upkeep_old_host_running: "{{ __upkeep_found | selectattr('value.reachable') | list | length > 0 }}"
  vars:
    __upkeep_found: >-
      {{ (__upkeep_status.stdout | from_json).nodes | dict2items | selectattr('key', 'in', upkeep_nodes) }}

- name: Assert that a running old host can be reached for draining
  ansible.builtin.assert:
    that: >-
      not upkeep_old_host_running or upkeep_replace_plan.before_ssh != upkeep_host | extract(hostvars, 'ansible_host')
      | default(upkeep_host)
    fail_msg: >-
      The old {{ upkeep_host }} still runs at {{ upkeep_replace_plan.before }}, but cannot be
      drained: its SSH host {{ upkeep_replace_plan.before_ssh }} now leads to the new machine.
      Shut the old machine down, then run the same command again. Nothing was changed.
    quiet: true
