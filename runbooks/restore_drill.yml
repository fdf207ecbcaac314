# Proves that backups can be restored: takes them from the repository, starts Redis on them three times without a network, and compares every key.
#
# When to use: weekly, by itself (holdfast-restore-drill.timer on the operations host does the same without a record here); before an upgrade or a change of
# the backups; when somebody doubts a backup, or asks what was there at a moment.
# When not to use: to bring data back. It changes nothing on any node, and removes what it restored. docs/backup.md says how to restore a node.
# Users see: nothing.
# Duration: about ten times what Redis takes to load the node's data, for each node; one after the other.
# Inverse: restore_drill.yml (there is nothing to take back)
# Command: ansible-playbook runbooks/restore_drill.yml -i inventories/<env> -e 'reason="weekly proof of the backups"'
#
# Arguments: host=<inventory name> and node=<name> (all of them unless given), to=<moment as 2026-05-01T10:14:59Z> (the newest backup unless given; the drill
# fails when that is too old).
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ to | default('newest') == 'newest' or not to | timestamp_error }}"
            say: "-e to={{ to | default('') | timestamp_error }} Or leave it out for the newest backups."

- name: "1 Open: take the lock"
  hosts: operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: find the backups"
  hosts: operations
  become: true
  any_errors_fatal: true
  tags: always
  vars: &drill
    backup_drill_host: "{{ host | default('all') }}"
    backup_drill_node: "{{ node | default('all') }}"
    backup_drill_to: "{{ to | default('newest') | utc_timestamp }}"
  tasks:
    - name: Assert that there is something to restore
      ansible.builtin.import_role: {name: backup, tasks_from: drill_preflight}

    - name: Take a fresh backup where the newest one is too old for that time
      ansible.builtin.import_role: {name: restore, tasks_from: refresh}
      vars: {restore_to: "{{ backup_drill_to }}", restore_backups: "{{ __backup_drilled }}"}

- name: "6 Verify: test the backups"
  hosts: operations
  become: true
  any_errors_fatal: true
  tags: always
  vars: *drill
  tasks:
    - name: Restore, start three times and compare
      ansible.builtin.import_role: {name: backup, tasks_from: drill}

    - name: Record what was restored and how long it took
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars:
        evidence_facts: {moment: "{{ backup_drill_to }}", restores: "{{ __backup_drill_results | default([]) }}"}

    - name: Assert that every backup was good
      ansible.builtin.assert:
        that: __backup_drill_bad | length == 0
        fail_msg: "{{ __backup_drill_bad | map(attribute='host') | zip(__backup_drill_bad | map(attribute='why')) | map('join', ': ') | join('; ') }}"
        success_msg: "{{ __backup_drill_results | length }} backups restored, started three times and compared key by key"
      vars:
        __backup_drill_bad: "{{ __backup_drill_results | rejectattr('event', 'eq', 'RESTORE_VERIFIED') | list }}"
      when: not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: operations
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
      vars:
        evidence_facts: {moment: "{{ to | default('newest') | utc_timestamp }}", restores: "{{ __backup_drill_results | default([]) }}"}
