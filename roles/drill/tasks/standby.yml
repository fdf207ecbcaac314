# On the standby's hosts, after `plan` of role region: refuses a region drill unless this region could take over within
# seconds.
- name: Read the health of each zone's edge
  ansible.builtin.import_tasks: edge_health.yml

- name: Check that the standby could take over within seconds
  ansible.builtin.assert:
    that: __drill_problems | length == 0
    fail_msg: >-
      The drill was not started, because {{ region_status.region }} could not take over within seconds:
      {{ __drill_problems | join('; ') }}. Run `sudo holdfast health` on {{ inventory_hostname }} for the fix.
      In a real outage, omit drill=true.
    quiet: true
  vars:
    __drill_responses: "{{ ansible_play_hosts | map('extract', hostvars, ['__drill_health', 'results']) }}"
    __drill_problems: >-
      {{ region_status | drill_region_problems(drill_region, __drill_responses, region_without,
      region_accept_data_loss_seconds | float) }}
  run_once: true
