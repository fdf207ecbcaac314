# Compares again: all nodes of this region were read, and nothing is left that healing would have put right.
- name: Compare the nodes again
  ansible.builtin.import_tasks: differences.yml

- name: Check that all nodes were compared and no repairable difference remains
  ansible.builtin.assert:
    that: __region_differences.healable == 0 and __region_differences.unread | length == 0
    fail_msg: >-
      {{ 'Not all nodes could be compared. ' if __region_differences.unread else '' }}{{ __region_differences.text | replace('\n', ' ') | trim }} Follow the
      next step for each, then run again.
    quiet: true
