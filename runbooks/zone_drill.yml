# Drill the loss of one zone: take it down, measure what clients see, and bring it back.
#
# When to use: every quarter, with a different zone each time. The inventory must set drills_allowed: true.
# When not to use: a zone is unhealthy (the run refuses), or to drill the loss of a region (dr_failover.yml).
# Impact: the zone's clients must reconnect, and AP reads report stale. Losing another of three zones meanwhile costs CP
#   its quorum. Alerts are silenced until two minutes after the zone is back.
# Duration: the outage, plus the read-back and the zone's return.
# Rollback: playbooks/health.yml (shows what is still down; a failed or interrupted run brings the zone back by itself)
# Command: holdfast-deploy run zone_drill -i INVENTORY -e drill_zone=b -e 'reason="quarterly drill"'
#
# If the control machine dies, the isolation ends by itself within four minutes. A host that was powered off stays off.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      drill_zone:
        metavar: <zone>
        required: true
        help: the zone to take down
      fault:
        type: keyword
        choices: [partition, power]
        nonempty: true
        help: isolate the zone's host (default), or use drill_power_off_command and drill_power_on_command
      drill_outage_seconds:
        metavar: <seconds>
        help: "how long clients run without the zone (default: 30)"
      drill:
        type: boolean
        choices: ["true"]
        help: implied; for a dry run use --check
      confirm:
        metavar: <zone>
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true
      vars:
        evidence_arguments:
          - right: >-
              {{ ansible_check_mode or hostvars[groups.zones | first].evidence_drills_allowed | default(false) | bool }}
            say: "A drill injects a real fault. To allow it, set drills_allowed: true in the inventory."

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open
      vars:
        evidence_drill: "{{ not ansible_check_mode }}"

- name: "2 Preflight: check every zone"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: &drill
    drill_fault: "{{ fault | default('partition') }}"
    drill_route_required: edges
    drill_regions: "{{ regions }}"
    drill_edges: "{{ public_edges }}"
    drill_fallback_urls: "{{ drill_urls if public_domain else {} }}"
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Check that the region can do without the zone
      ansible.builtin.import_role:
        name: drill
        tasks_from: zone_plan

    - name: Check that the rest can serve without the zone's host
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: remaining
      vars:
        upkeep_outages: [["{{ drill_zone_target.host }}"]]

    - name: Select the zone's host
      ansible.builtin.group_by:
        key: drilled_zone
      changed_when: false
      when: inventory_hostname == drill_zone_target.host

- name: "3 Confirm: review the plan"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ drill_zone | string }}"
        evidence_plan: "{{ drill_zone_steps + upkeep_missing | default([]) }}"

# This runbook has no phase 5 Switch (the point of no return), so any failure from here on is rolled back, which brings
# the zone back.
- name: "4 Prepare: take the zone down"
  hosts: drilled_zone
  become: true
  vars: *drill
  tasks:
    - name: Start the clients and inject the fault
      ansible.builtin.include_role:
        name: drill
        tasks_from: zone_down
      vars:
        drill_hosts: ["{{ inventory_hostname }}"]
        drill_writes_per_second: 5  # per zone and mode
        drill_reads_per_second: 3
        drill_seconds: "{{ 2 * drill_outage_seconds | int + 180 }}"  # a longer outage also takes longer to read back
        # passed on to role firewall
        firewall_isolation_seconds: "{{ drill_isolation_seconds | int }}"  # noqa: var-naming[no-role-prefix]
      when: not ansible_check_mode

- name: "6 Verify: measure without the zone"
  hosts: drilled_zone
  become: true
  vars: *drill
  tasks:
    - name: Measure, and read back before the zone returns
      ansible.builtin.include_role:
        name: drill
        tasks_from: zone_measure
      when: not ansible_check_mode

- name: "7 Release: bring the zone back"
  hosts: drilled_zone
  become: true
  vars: *drill
  tasks:
    - name: End the fault
      ansible.builtin.include_role:
        name: drill
        tasks_from: zone_up
      vars:
        monitoring_silence_seconds: 120  # noqa: var-naming[no-role-prefix] - passed on to role monitoring
      when: not ansible_check_mode

    - name: Wait until its node votes and its edge serves
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: back
      when: not ansible_check_mode

    - name: Remove the drill's keys
      ansible.builtin.include_role:
        name: drill
        tasks_from: remove_keys
      vars:
        drill_remove_keys_of: run
        drill_urls: "{{ drill_zone_target.urls }}"

    - name: Copy the writes that its node has missed
      ansible.builtin.include_role:
        name: region
        tasks_from: heal
      when: not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
