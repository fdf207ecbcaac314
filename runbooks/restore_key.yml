# Point-in-time restore of one key or a key prefix: show the old values next to the current ones, and optionally write
# them back.
#
# When to use: keys were overwritten or deleted by mistake, or you need to know what a key held.
# When not to use: most of the data is wrong (restore_region.yml), or you only want to test a backup
#   (restore_drill.yml).
# Impact: none. With write=yes, clients see the old values as ordinary writes.
# Duration: the time to write and load each node's data once (about a minute per few GB).
# Rollback: restore_key.yml (to a time just before this run)
# Command: holdfast-deploy run restore_key -i INVENTORY -e mode=cp -e key=cart:17 -e to=2026-05-01T10:14:59Z \
#   -e 'reason="ticket 4711"'
#
# A key that a client changes during the run is reported and left alone, as is a key that was deleted at the target
# time. The values are saved in the run's evidence directory, readable only by the operator; delete them when you are
# done. An OpenTofu or Terraform state is restored without its old lock, and write=yes is refused while it is locked.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      emergency: true
    runbook_arguments:
      mode:
        type: keyword
        choices: [cp, ap]
        required: true
        help: the keyspace
      key:
        type: text
        required: true
        help: the key to restore
      prefix:
        type: text
        instead_of: key
        help: all keys with this prefix
      to:
        type: timestamp
        required: true
        help: "the point in time, such as 2026-05-01T10:14:59Z"
      write:
        type: boolean
        help: "write back the values that differ, using the operator's token"
      max_keys:
        metavar: <number>
        help: "refuse if more keys match (default: 100)"
      without:
        metavar: "<node or host>,..."
        help: leave out nodes that are lost
      restore_from:
        type: keyword
        choices: [host, repository]
        help: "repository ignores the local backups (default: host)"
      confirm:
        metavar: <key or prefix>
        help: skip the prompt for write=yes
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
      vars:
        drill_route_required: service

    - name: Detect the active region
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: side

    - name: Group the hosts by region state
      ansible.builtin.group_by:
        key: "side_{{ restore_region_side }}"

- name: "2 Preflight: read the keys from backups"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: &restore
    restore_nodes: "{{ restore_region_included_nodes }}"
    restore_to: "{{ to | default('') | utc_timestamp }}"
    restore_region_private_nodes: "{{ restore_region_included_nodes }}"
    restore_region_extracts: "{{ drill_directory }}"
    drill_extracts_directory: "{{ drill_directory }}"
    drill_replay_file: "{{ drill_directory }}/then.jsonl"
    drill_replay_urls: "{{ drill_urls }}"
    drill_face: "{{ face | default('cp') }}"
    drill_region: "{{ region }}"
    drill_epoch: "{{ restore_region_active_epoch }}"
    write_wanted: "{{ write | default(false) | bool }}"
  tasks:
    - name: Check the keys and the target time
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: keys

    - name: Find the backups for the target time
      ansible.builtin.include_role:
        name: restore
        tasks_from: find
      when: restore_nodes | length > 0

    - name: Register cleanup of the staged data
      ansible.builtin.import_role:
        name: evidence
        tasks_from: undo
      vars:
        evidence_undo:
          - role: restore
            tasks_from: remove
            always: true
            vars:
              restore_nodes: "{{ restore_region_included_nodes }}"

    # The nodes keep serving while the data is staged.
    - name: Stage the restored data
      ansible.builtin.include_role:
        name: restore
        tasks_from: make
      when: restore_nodes | length > 0 and not ansible_check_mode

    - name: Extract the keys
      ansible.builtin.include_role:
        name: restore_region
        tasks_from: extract
      when: restore_nodes | length > 0 and not ansible_check_mode

    - name: Compare them with the current values
      ansible.builtin.include_role:
        name: drill
        tasks_from: beside
      when: not ansible_check_mode

    - name: Check that no state is locked
      ansible.builtin.assert:
        that: locked_states | int == 0
        fail_msg: >-
          {{ locked_states }} of these keys hold a locked OpenTofu or Terraform state, so no key was changed.
          Wait for the run that holds the lock. If it has ended, run `tofu force-unlock ID`; `tofu plan` shows the ID.
        quiet: true
      vars:
        locked_states: "{{ (drill_current_values.stdout_lines | last | from_json).locked | default([]) | length }}"
      run_once: true
      when: write_wanted | bool and not ansible_check_mode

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
        evidence_name: "{{ key | default(prefix | default(''), true) }}"
        evidence_plan:
          - "Write back the {{ drill_face | upper }} keys that differ, with their values as of {{ restore_to }}"
      when: write_wanted | bool

- name: "5 Switch: write the keys back"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Write back the values that differ
      ansible.builtin.include_role:
        name: drill
        tasks_from: replay
      when: write_wanted | bool

- name: "6 Verify: read the keys again"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Show the keys again
      ansible.builtin.include_role:
        name: drill
        tasks_from: beside
      when: write_wanted | bool and not ansible_check_mode
      vars:
        drill_replay_file: "{{ drill_extracts_directory }}/afterwards.jsonl"

- name: "7 Release: remove the staged data"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Remove the staged data
      ansible.builtin.import_role:
        name: restore_region
        tasks_from: remove

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
