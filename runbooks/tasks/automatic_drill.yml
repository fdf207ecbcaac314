# Replaces phases 2 to 5 of dr_failover.yml in a drill with by=agents. The fault has been injected, and the run only watches.
- name: Skip the plays of the manual failover
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {skip_to_phase: 6}}

- name: Check the client credentials
  ansible.builtin.import_role: {name: drill, tasks_from: credentials}
  vars: {drill_credentials_required: false}

- name: Check that clients could be served
  ansible.builtin.import_role: {name: region, tasks_from: can_serve}

- name: "5 Switch: wait for the agents"
  when: not ansible_check_mode
  block:
    - name: Renew the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: record}

    - name: Wait for the automatic failover
      ansible.builtin.import_role: {name: region, tasks_from: taken_over}
