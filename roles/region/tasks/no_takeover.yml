# Include it on all of the play's hosts or on none, because only the first one reads the state.
- name: Read the state of automatic failover
  ansible.builtin.import_tasks: auto.yml

- name: Fail with the agents' reason
  ansible.builtin.fail:
    msg: >-
      {{ region }} did not take over ({{ region_auto_failover.state }}): {{ region_auto_failover.reason }}.
      If no region serves, run dr_failover without drill and by.
