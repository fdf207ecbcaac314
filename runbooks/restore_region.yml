# Point-in-time restore of the active region: every write since the target time is undone, on all nodes and in both
# modes.
#
# When to use: the data has been wrong since a known time (a bad deployment, a mistaken bulk delete), and losing the
#   later writes is the lesser harm.
# When not to use: one node is lost (restore_node.yml), or only a few keys are wrong (restore_key.yml).
# Impact: reads and writes fail while the nodes' data is swapped and loaded. Clients then see the state at the target
#   time.
# Duration: a minute, plus the time to write each node's data and load it twice. The service is down for the second
#   load.
# Rollback: restore_region.yml (with undo=<run>: the previous data returns, and writes since the restore are lost)
# Command: holdfast-deploy run restore_region -i INVENTORY -e to=2026-05-01T10:14:59Z \
#   -e 'reason="the 10:15 deployment emptied carts"'
#
# The previous data stays on the hosts as <node>.before-<run>; playbooks/leftovers.yml lists it. Repeat the command to
# resume an interrupted run.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      emergency: true
    runbook_arguments:
      to:
        type: timestamp
        required: true
        help: "the point in time, such as 2026-05-01T10:14:59Z"
      undo:
        metavar: <run>
        instead_of: to
        help: roll back a restore
      abandon:
        metavar: <run>
        instead_of: to
        help: cancel an interrupted run that has not swapped any data yet
      without:
        metavar: "<node or host>,..."
        help: leave out nodes that are lost; they must be emptied before they return
      accept_unseen:
        metavar: <region>
        help: "proceed although the standby is unreachable, if you know that nobody will promote it"
      restore_from:
        type: keyword
        choices: [host, repository]
        help: "repository ignores the local backups (default: host)"
      confirm:
        metavar: <region>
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
    - name: Skip hosts that are down or broken
      ansible.builtin.import_role:
        name: region
        tasks_from: skip_broken

    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: detect the active region"
  hosts: zones
  become: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Detect the active region
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: side

    - name: Group the hosts by region state
      ansible.builtin.group_by:
        key: "side_{{ restore_region_side }}"

- name: "2 Preflight: stage and preview the restore"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: &restore
    restore_nodes: "{{ restore_region_pending_nodes }}"
    restore_to: "{{ restore_region_planned.to or 'newest' }}"
    restore_undo: "{{ restore_region_planned.undo }}"
    restore_undo_again: false
    restore_run: "{{ restore_region_planned.run }}"
    restore_region_plan: "{{ restore_region_planned }}"
    restore_region_private_nodes: "{{ restore_region_pending_nodes }}"
    region_epoch: "{{ restore_region_planned.fence }}"
    region_reason: "{{ reason }}"
    forward: "{{ restore_region_planned.to != '' and restore_region_pending_nodes | length > 0 }}"
    backward: "{{ restore_region_planned.undo != '' and restore_region_pending_nodes | length > 0 }}"
  tasks:
    - name: Plan the restore and choose the epochs
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: plan

    - name: Find the backups for the target time
      ansible.builtin.include_role:
        name: restore
        tasks_from: find
      when: forward | bool

    - name: Find the saved data
      ansible.builtin.include_role:
        name: restore
        tasks_from: undo_find
      when: backward | bool

    - name: Register cleanup of the staged data
      ansible.builtin.include_role:
        name: evidence
        tasks_from: undo
      vars:
        evidence_undo: [{role: restore, tasks_from: remove, vars: {restore_nodes: "{{ restore_nodes }}"}}]
      when: forward | bool

    - name: Stage the restored data while the nodes keep serving
      ansible.builtin.include_role:
        name: restore
        tasks_from: make
      when: forward | bool and not ansible_check_mode

    - name: Compare it with the current data
      ansible.builtin.include_role:
        name: restore_region
        tasks_from: preview
      when: forward | bool and not ansible_check_mode and not restore_region_planned.begun

- name: "3 Confirm: review the plan"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ region }}"
        evidence_plan: >-
          {{ restore_region_planned.lines + restore_region_preview_lines | default([])
          + restore_region_example_lines | default([]) }}

- name: "5 Switch: swap the data"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Renew the lock and record the plan
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          plan: "{{ restore_region_planned }}"
          preview: "{{ restore_region_preview_lines | default([]) }}"

    - name: Mark the restore as started
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: begin

    - name: Start nodes that an interrupted run left stopped
      ansible.builtin.include_role:
        name: restore
        tasks_from: start
      vars:
        restore_nodes: "{{ restore_region_included_nodes | difference(restore_region_half_swapped_nodes) }}"
      when: restore_region_planned.begun

    - name: Fence the region
      ansible.builtin.include_role:
        name: region
        tasks_from: fence
      when: restore_region_needs_fence

    - name: Check that every node is fenced, or lift the fence
      ansible.builtin.include_role:
        name: restore_region
        tasks_from: fenced
      when: restore_region_needs_fence

    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: renew

    - name: Swap in the restored data
      ansible.builtin.include_role:
        name: restore
        tasks_from: swap
      when: forward | bool

    - name: Swap in the saved data
      ansible.builtin.include_role:
        name: restore
        tasks_from: undo
      when: backward | bool

    - name: Reactivate the region
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: adopt

    - name: Mark the restore as finished, regardless of the standby
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: end

- name: "6 Verify: check clients and the standby"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

    - name: Check that the standby has the restored data
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: verify

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
