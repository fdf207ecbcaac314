# For dr_failover.yml with by=agents, before the fault is injected.
- name: Read the state of automatic failover
  ansible.builtin.import_role:
    name: region
    tasks_from: auto

- name: Check that automatic failover is armed for this region
  ansible.builtin.assert:
    that: region_auto_failover.state == 'armed' and region_auto_failover.claimable
    fail_msg: >-
      {{ to }} would not take over by itself: {{ region_auto_failover.reason or 'it is the active region' }}.
      Nothing was changed.
    quiet: true
