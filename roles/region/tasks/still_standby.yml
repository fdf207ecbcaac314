# Ends the rollback of a drill of automatic failover. The agents may claim the witness until the fault has ended, and a
# claim is never withdrawn.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

- name: Warn that the agents have taken over
  ansible.builtin.debug:
    msg: >-
      WARNING: the agents failed over to {{ region }} before the fault ended, and that was not undone.
      To get a standby again, run: holdfast-deploy run dr_follow -i INVENTORY -e to={{ region_other }}
      -e 'reason="after an aborted drill"'
  run_once: true
  when: "'primary' in region_status.nodes.values() | map(attribute='role', default='')"
