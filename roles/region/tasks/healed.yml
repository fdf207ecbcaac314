# Verifies heal.yml: every node of the region is readable, and no repairable difference remains.
- name: Compare the nodes again
  ansible.builtin.import_tasks: differences.yml

- name: Check that all nodes were compared and no repairable difference remains
  ansible.builtin.assert:
    that: region_differences.healable == 0 and region_differences.unread | length == 0
    fail_msg: >-
      {{ 'Not all nodes could be compared. ' if region_differences.unread
      else '' }}{{ region_differences.text | replace('\n', ' ') | trim }} Follow the next step for each, then run again.
    quiet: true
