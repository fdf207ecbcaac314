# Replaces phases 2 to 5 of dr_failover.yml in a drill with by=agents. The fault has been injected, and the run only
# watches.
- name: Skip the plays of the manual failover
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        skip_to_phase: 6

- name: Check the client credentials
  ansible.builtin.import_role:
    name: drill
    tasks_from: credentials
  vars:
    drill_credentials_required: false

- name: Check that clients could be served
  ansible.builtin.import_role:
    name: region
    tasks_from: can_serve

# The claim is the point of no return. Without one, the run stops before phase 5 and the fault is rolled back.
- name: Wait for the claim
  ansible.builtin.import_role:
    name: region
    tasks_from: claimed
  when: not ansible_check_mode

- name: "5 Switch: wait for the agents"
  when: not ansible_check_mode
  block:
    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record

    - name: Wait for the automatic failover
      ansible.builtin.import_role:
        name: region
        tasks_from: taken_over
