# Test the backups: restore them from the repository, start an isolated Redis on each three times, and compare every
# key.
#
# When to use: before an upgrade or a change to the backups, when a backup is in doubt, or to inspect a point in time.
#   holdfast-restore-drill.timer on the operations host runs the same test weekly, and records it too
#   (docs/evidence.md).
# When not to use: to recover data (docs/backup.md). This changes no node and deletes what it restored.
# Impact: none.
# Duration: about ten times Redis's load time for each node, one node at a time.
# Rollback: restore_drill.yml (nothing to roll back)
# Command: holdfast-deploy run restore_drill -i INVENTORY -e 'reason="weekly backup test"'
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      host:
        help: test only this host's backups
      node:
        help: test only this node's backups
      to:
        type: timestamp
        choices: [newest]
        nonempty: true
        help: "a point in time (default: the newest backup; the drill fails if it is too old)"
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: find the backups"
  hosts: operations
  become: true
  any_errors_fatal: true
  vars: &drill
    backup_drill_host: "{{ host | default('all') }}"
    backup_drill_node: "{{ node | default('all') }}"
    backup_drill_to: "{{ to | default('newest') | utc_timestamp }}"
  tasks:
    - name: Check that backups exist
      ansible.builtin.import_role:
        name: backup
        tasks_from: drill_preflight

    - name: Take a fresh backup if the newest predates the target time
      ansible.builtin.import_role:
        name: restore
        tasks_from: refresh
      vars:
        restore_to: "{{ backup_drill_to }}"
        restore_backups: "{{ backup_drill_selection }}"

- name: "6 Verify: test the backups"
  hosts: operations
  become: true
  any_errors_fatal: true
  vars: *drill
  tasks:
    - name: Restore, start three times and compare
      ansible.builtin.import_role:
        name: backup
        tasks_from: drill

    - name: Record the results and timings
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          moment: "{{ backup_drill_to }}"
          restores: "{{ backup_drill_results | default([]) }}"

    - name: Check that every backup passed
      ansible.builtin.assert:
        that: failed_restores | length == 0
        fail_msg: >-
          {{ failed_restores | map(attribute='host') | zip(failed_restores | map(attribute='why')) | map('join', ': ')
          | join('; ') }}
        success_msg: "{{ backup_drill_results | length }} backups restored, started three times and compared key by key"
      vars:
        failed_restores: "{{ backup_drill_results | rejectattr('event', 'eq', 'RESTORE_VERIFIED') | list }}"
      when: not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: operations
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
      vars:
        evidence_facts:
          moment: "{{ to | default('newest') | utc_timestamp }}"
          restores: "{{ backup_drill_results | default([]) }}"
