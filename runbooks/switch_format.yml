# Switch an upgraded deployment to data format 2, which enables conditional writes, expiry, listing and binary values.
# This is one-way.
#
# When to use: `site` has upgraded both regions, and you no longer need to roll back to a version from before that
#   upgrade.
# When not to use: any zone of either region is down. New deployments start on format 2 and need no switch.
# Impact: none; app instances restart one at a time. Afterwards playbooks and runbooks refuse older images.
# Duration: about a minute per zone, plus the time to index the keys.
# Rollback: recover.yml (on empty hosts, with the inventory and a backup from before the switch; later writes are lost)
# Command: holdfast-deploy run switch_format -i INVENTORY -e 'reason="we need locks"'
#
# Repeat the command to resume an interrupted run. Then commit versions.lock.yml. Never run an older release's playbooks
# afterwards.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      confirm:
        metavar: switch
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

- name: "2 Preflight: check both regions"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that every instance, replicator and node supports format 2
      ansible.builtin.import_role:
        name: data_format
        tasks_from: preflight

    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Check that the inventory matches the deployed regions
      ansible.builtin.import_role:
        name: region
        tasks_from: recorded

    - name: Check the service's settings
      ansible.builtin.import_role:
        name: app
        tasks_from: preflight

    - name: Check that the inventory describes the running version
      ansible.builtin.import_role:
        name: versions
        tasks_from: running

    # Check only hosts that are still on format 1. On the others, an interrupted run may have left an instance stopped.
    - name: Check that the instances are ready
      ansible.builtin.include_role:
        name: app
        tasks_from: ready
      when: data_format_host_state.format == 1 and not ansible_check_mode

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
        evidence_name: switch
        evidence_plan:
          - "Switch {{ ansible_play_hosts | join(', ') }} to data format 2, one app instance per mode at a time"
          - This cannot be undone. Versions that predate format 2 can no longer be deployed or rolled back to

# Record the format on every host before any app instance changes, so that older images are refused even if the switch
# is interrupted.
- name: "5 Switch: record format 2"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Record it on the hosts
      ansible.builtin.import_role:
        name: data_format
        tasks_from: switch

    - name: Record it in the lock file
      ansible.builtin.import_role:
        name: versions
        tasks_from: format
      vars:
        versions_data_format: 2

    - name: Record the checkout with its lock file
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed

- name: "5 Switch: restart the instances"
  hosts: zones
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    preflight_passed: true
  tasks:
    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: renew

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: not ansible_check_mode

    - name: Restart the zone's instances and replicators
      ansible.builtin.include_role:
        name: app
      when: not ansible_check_mode

    - name: Wait for them to be ready
      ansible.builtin.include_role:
        name: app
        tasks_from: ready
      when: not ansible_check_mode

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: not ansible_check_mode

- name: "6 Verify: check every zone"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that format 2 is in effect
      ansible.builtin.include_role:
        name: data_format
        tasks_from: verify
      when: not ansible_check_mode

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
