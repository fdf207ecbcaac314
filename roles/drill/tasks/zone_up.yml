# The inverse of zone_down.yml. Safe to repeat.
- name: End the isolation
  ansible.builtin.include_role:
    name: firewall
    tasks_from: rejoin
  when: drill_fault == 'partition'

- name: Restore power
  ansible.builtin.include_tasks: power_on.yml
  when: drill_fault == 'power'

# A monitor in the drilled zone saw every other host as down. Without a silence, it would page before those alerts
# resolve.
- name: Replace the silence with a short one
  ansible.builtin.include_role:
    name: monitoring
    tasks_from: silence
