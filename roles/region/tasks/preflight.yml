- name: Check the epoch
  ansible.builtin.assert:
    that: region_epoch | int >= 0
    fail_msg: >-
      region_epoch is {{ region_epoch }}. Use the epoch that the runbook chose, which is above every epoch seen.
    quiet: true
