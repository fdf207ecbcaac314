# Find, explain and repair differences between the nodes of the active region, without interrupting clients.
#
# When to use: a key reads differently in two zones; HighStaleness, TwoValuesOneVersion or EntriesOfTheFuture fired; a
#   node lost a few keys.
# When not to use: a node lost much or all of its data (restore_node.yml), or a value is wrong in every zone
#   (restore_key.yml).
# Impact: every zone returns the newest version of each key.
# Duration: a minute. A scan takes about four minutes per million keys; a run needs one scan if nothing differs and four
#   if it repairs.
# Rollback: restore_key.yml
# Command: holdfast-deploy run heal_data -i INVENTORY -e 'reason="cart:17 reads differently in two zones"'
#
# Differences that need another fix are listed with the command for it: future-dated entries, a node that lost much
#   data, a CP key with two values under one version, and keys that may have been deleted.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      key:
        type: text
        requires: [mode]
        help: limit the run to one key
      mode:
        type: keyword
        choices: [cp, ap]
        requires: [key]
        help: the key's keyspace
      confirm:
        metavar: <region>
        help: "skip the prompt, which appears only if something can be repaired"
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
        name: region
        tasks_from: active

    - name: Group the hosts by region state
      ansible.builtin.group_by:
        key: "side_{{ 'active' if region_is_active else 'standby' }}"

- name: "2 Preflight: compare the nodes"
  hosts: side_active
  become: true
  any_errors_fatal: true
  tasks:
    - name: Compare the nodes
      ansible.builtin.import_role:
        name: region
        tasks_from: differences

- name: "3 Confirm: review the plan"
  hosts: side_active
  become: true
  any_errors_fatal: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ region }}"
        evidence_plan:
          - >-
            Write the newest version of {{ region_differences.healable }} keys to the nodes in {{ region }} that lack
            it; all nodes keep voting
          - "Writes with an unknown outcome become committed, as they would by read repair"
      when: region_differences.healable > 0

- name: "5 Switch: repair the keys"
  hosts: side_active
  become: true
  any_errors_fatal: true
  tasks:
    - name: Renew the lock and record the differences
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          differences: "{{ region_differences.causes }}"

    - name: Repair the keys
      ansible.builtin.include_role:
        name: region
        tasks_from: heal
      when: region_differences.healable > 0 and not ansible_check_mode

- name: "6 Verify: compare again"
  hosts: side_active
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that no repairable difference remains
      ansible.builtin.include_role:
        name: region
        tasks_from: healed
      when: (region_differences.healable > 0 or region_differences.unread | length > 0) and not ansible_check_mode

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
