# A key, or all keys that begin alike, as they were at a moment, beside what they are now; and written back, if wanted, by ordinary writes.
#
# When to use: some keys were overwritten or deleted by mistake, or somebody asks what a key held.
# When not to use: most of what is stored is wrong (restore_region.yml). To see only whether a backup is good: restore_drill.yml.
# Users see: nothing; with write=yes the old values, as if a client had written them.
# Duration: the time in which each node's data is written and loaded once (a minute for each few GB).
# Inverse: restore_key.yml (with the moment before this run)
# Command: ansible-playbook runbooks/restore_key.yml -i inventories/<env> -e face=cp -e key=cart:17 -e to=2026-05-01T10:14:59Z -e 'reason="ticket 4711"'
#
# Arguments: face=cp|ap; key=<key> or prefix=<beginning>; to=<moment>; write=yes to write what differs back, with the operator's token; max_keys=<number>
# (100), above which it refuses; confirm=<key or prefix> with write=yes where nobody sits at a terminal; restore_from=repository as in restore_region.yml.
# A key that somebody writes between the look and the writing back is left alone and named. One that was deleted at the moment is shown, and left as it is. The
# values lie in the run's evidence directory, readable by the operator alone: remove them when they are not needed any more.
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
          - right: "{{ face | default('') in ['cp', 'ap'] }}"
            say: "face is '{{ face | default('') }}'. Give -e face=cp or -e face=ap: each face has keys of its own."
          - right: "{{ (key | default('') != '') != (prefix | default('') != '') }}"
            say: "Give one of these: -e key=<key>, or -e prefix=<beginning of keys>."
          - right: "{{ not to | default('') | timestamp_error }}"
            say: "-e to={{ to | default('') | timestamp_error }}"

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: detect the active region"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which region serves
      ansible.builtin.import_role: {name: restore_region, tasks_from: side}

    - name: Record it as groups
      ansible.builtin.group_by: {key: "side_{{ __restore_region_side }}"}

- name: "2 Preflight: read the keys from backups"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: &restore
    restore_nodes: "{{ __restore_region_names }}"
    restore_to: "{{ to | default('') | utc_timestamp }}"
    restore_region_private_nodes: "{{ __restore_region_names }}"
    restore_region_extracts: "{{ drill_directory }}"
    drill_extracts_directory: "{{ drill_directory }}"
    drill_replay_file: "{{ drill_directory }}/then.jsonl"
    drill_replay_urls: "{{ drill_urls }}"
    drill_face: "{{ face | default('cp') }}"
    drill_region: "{{ region }}"
    drill_epoch: "{{ __restore_region_epoch }}"
    write_wanted: "{{ write | default(false) | bool }}"
  tasks:
    - name: Assert that it is said which keys are wanted, and of when
      ansible.builtin.import_role: {name: restore_region, tasks_from: keys}

    - name: Find the backups for the moment
      ansible.builtin.import_role: {name: restore, tasks_from: find}

    - name: Record how it is removed, however the run ends
      ansible.builtin.import_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: restore, tasks_from: remove, always: true, vars: {restore_nodes: "{{ __restore_region_names }}"}}]}

    # Beside the nodes, which go on serving; removed at the end.
    - name: Build the data of the moment aside
      ansible.builtin.include_role: {name: restore, tasks_from: make}
      when: not ansible_check_mode

    - name: Take the keys out of it
      ansible.builtin.include_role: {name: restore_region, tasks_from: extract}
      when: not ansible_check_mode

    - name: Show them beside what the service answers now
      ansible.builtin.include_role: {name: drill, tasks_from: beside}
      when: not ansible_check_mode

- name: "3 Confirm: review the plan"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Show the plan and have the key typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ key | default(prefix | default(''), true) }}"
        evidence_plan: ["write back what differs of the keys above, as they were at {{ restore_to }}, by ordinary writes on the face {{ drill_face }}"]
      when: write_wanted | bool

- name: "5 Switch: write the keys back"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Write back what differs
      ansible.builtin.include_role: {name: drill, tasks_from: replay}
      when: write_wanted | bool

- name: "6 Verify: read the keys again"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Show the keys again
      ansible.builtin.include_role: {name: drill, tasks_from: beside}
      when: write_wanted | bool and not ansible_check_mode
      vars: {drill_replay_file: "{{ drill_extracts_directory }}/afterwards.jsonl"}

- name: "7 Release: remove the staged data"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Remove the data of the moment
      ansible.builtin.import_role: {name: restore_region, tasks_from: remove}

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
