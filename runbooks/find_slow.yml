# Measure the latency of each part of the service and name the slow one. Optionally take a part out of service or bring
# it back.
#
# When to use: SlowRequests fires, or clients report high latency.
# When not to use: requests fail (playbooks/health.yml), or data is suspect (restore_node.yml).
# Impact: none, but while one of three nodes is out, losing another costs CP its quorum.
# Duration: seconds to measure; half a minute, plus Redis's load time, to stop or start a part.
# Rollback: find_slow.yml (with back=<part>)
# Command: holdfast-deploy run find_slow -i INVENTORY -e 'reason="the shop reports high latency"'
#
# A part stays out across reboots. A stopped zone's edge stays up and forwards to other zones; gdnsd drops it within
# seconds. Measuring writes a few keys as a client and five blocks next to each node's data, to time the disk. While
# another runbook holds the lock, use `sudo holdfast slow` for one host's view.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      out:
        type: part
        nonempty: true
        help: "stop a zone, or with /<container> one app instance or node, as in a1/app_cp_1 or a1/db_g1"
      back:
        type: part
        nonempty: true
        instead_of: out
        help: start a stopped zone or <host>/<container>; playbooks/zones.yml also starts everything
      confirm:
        metavar: <part>
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: measure latency"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      when: out is defined or back is defined

    - &client
      name: Start a probe in the background
      ansible.builtin.import_role:
        name: drill
        tasks_from: times

    - &look
      name: Measure latency on each host
      ansible.builtin.import_role:
        name: slow
        tasks_from: look

    - &seen
      name: Read the probe's results
      ansible.builtin.import_role:
        name: drill
        tasks_from: timed

    - &tell
      name: Report the slow part
      ansible.builtin.import_role:
        name: slow
        tasks_from: tell
      vars:
        slow_client: "{{ drill_client_timings }}"

    - name: Check that the part can be stopped or started
      ansible.builtin.include_role:
        name: slow
        tasks_from: plan
      when: part_named
  vars: &part
    part_named: "{{ out is defined or back is defined }}"

- name: "3 Confirm: review the plan"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *part
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ out | default(back) }}"
        evidence_plan:
          - >-
            {{ 'Stop' if out is defined else 'Start' }} {{ (slow_plan.replicas + slow_plan.nodes) | join(', ') }} on
            {{ slow_plan.host }}
          - >-
            {{ 'The rest keeps serving; it stays out until -e back=' ~ out if out is defined
            else 'It returns to service' }}
      when: part_named

- name: "5 Switch: stop or start the part"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: &here
    part_named: "{{ out is defined or back is defined }}"
    part_here: "{{ part_named and inventory_hostname == slow_plan.host }}"
    app_only: "{{ slow_plan.replicas }}"
    redis_node_only: "{{ slow_plan.nodes }}"
    restore_nodes: "{{ slow_plan.nodes }}"
  tasks:
    - name: Renew the lock and record the part
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts: "{{ {'out': out} if out is defined else {'back': back} }}"
      when: part_named

    # Drain the app instances first, so that the edge forwards to other zones before the node stops.
    - name: Drain the app instances
      ansible.builtin.include_role:
        name: app
        tasks_from: drain
      when: part_here and out is defined and slow_plan.replicas | length > 0 and not ansible_check_mode

    - name: Stop the node if the others have a quorum
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: leave
      when: part_here and out is defined and slow_plan.nodes | length > 0 and not ansible_check_mode

    - name: Start the node
      ansible.builtin.include_role:
        name: restore
        tasks_from: start
      when: part_here and back is defined and slow_plan.nodes | length > 0 and not ansible_check_mode

    - name: Start the app instances
      ansible.builtin.include_role:
        name: app
        tasks_from: start
      when: part_here and back is defined and slow_plan.replicas | length > 0 and not ansible_check_mode

- name: "6 Verify: measure again"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *here
  tasks:
    - name: Check the state of the part
      ansible.builtin.include_role:
        name: slow
        tasks_from: verify
      when: part_here and not ansible_check_mode

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client
      when: part_named

    - name: Measure latency again
      when: part_named and not ansible_check_mode
      block: [*client, *look, *seen, *tell]

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
