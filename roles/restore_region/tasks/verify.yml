# The other region's nodes that followed when the run began have left the old history: each is in step with a node of the new one. Redis fills them anew by
# itself. Nodes that did not follow then cannot be waited for: they are named.
- name: Wait for the standby to resync
  holdfast_command: {argv: [region, status]}
  register: __restore_region_followers
  run_once: true
  changed_when: false
  until: >-
    __restore_region_followers.rc == 0
    and __restore_region_followers.stdout | from_json | restore_region_followed(restore_region_plan.adopt, restore_region_plan.followers)
  retries: "{{ restore_region_follow_timeout_seconds | int }}"
  delay: 1
  when: not ansible_check_mode and restore_region_plan.followers | length > 0

- name: Show the standby nodes that were not replicating
  ansible.builtin.debug:
    msg: >-
      In the other region, {{ restore_region_plan.others | join(', ') }} was not replicating when this run began, or replicates a node that was left out, so it
      still has the old data. Run runbooks/dr_follow.yml before relying on the standby.
  run_once: true
  when: restore_region_plan.others | length > 0
