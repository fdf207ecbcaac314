# Waits until the standby's replicas have resynced from the restored nodes, which Redis does by itself. Nodes that were
# not replicating when the run started are only listed.
- name: Wait for the standby to resync
  holdfast_command:
    argv: [region, status]
  register: __restore_region_followers
  run_once: true
  changed_when: false
  until: >-
    __restore_region_followers.rc == 0 and __restore_region_followers.stdout | from_json
    | restore_region_followed(restore_region_plan.adopt, restore_region_plan.followers)
  retries: "{{ restore_region_follow_timeout_seconds | int }}"
  delay: 1
  when: not ansible_check_mode and restore_region_plan.followers | length > 0

- name: Show the standby nodes that were not replicating
  ansible.builtin.debug:
    msg: >-
      In the other region, {{ restore_region_plan.others | join(', ') }} was not replicating
      when this run began, or replicates a node that was left out, so it still has the old data.
      Run runbooks/dr_follow.yml before relying on the standby.
  run_once: true
  when: restore_region_plan.others | length > 0
