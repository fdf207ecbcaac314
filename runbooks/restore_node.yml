# Restore one node from a backup, or empty it, then repair it from the other nodes while they keep serving.
#
# When to use: a node lost its data or cannot load it, its disk was replaced, or its data is suspect. For large data
#   sets a backup is faster than an empty node, because only newer writes come from the other nodes.
# When not to use: to undo a bad deployment (repair brings the current data back); two of three nodes lost their data
#   (stop and read docs/on-call.md); the node is in the standby region (dr_follow.yml); the host is new
#   (replace_host.yml).
# Impact: none, but until the node votes again, losing another node costs CP its quorum. The latest AP writes that only
#   this node had remain only in its saved data; undo brings them back.
# Duration: a minute plus twice Redis's load time. From empty, about a minute per 500,000 keys.
# Rollback: restore_node.yml (with undo=<run>)
# Command: holdfast-deploy run restore_node -i INVENTORY -e host=a1 -e node=db_g1 -e to=newest \
#   -e 'reason="disk of a1 replaced"'
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      emergency: true
    runbook_arguments:
      host:
        type: host
        required: true
        help: the node's host
      node:
        required: true
        help: the node to restore
      to:
        type: timestamp
        choices: [newest, nothing]
        required: true
        nonempty: true
        help: "the newest backup, an empty node, or a point in time"
      undo:
        metavar: <run>
        nonempty: true
        instead_of: to
        help: bring back the data saved by the run whose evidence directory has this name
      restore_from:
        type: keyword
        choices: [host, repository]
        help: "repository ignores the local backups (default: host)"
      confirm:
        metavar: <node>
        help: skip the prompt
      drill:
        type: boolean
        help: measure the restore if the inventory allows drills
    host_nodes: "{{ (hostvars[host | default('')] | default({})).restore_host_nodes | default([]) }}"
    nodes_there: "{{ host_nodes | map(attribute='name') | list }}"
    nodes_meant: "{{ node | default('') | node_names(host_nodes) }}"
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true
      vars:
        evidence_arguments:
          - right: >-
              {{ nodes_meant | length == 1 and (nodes_there | length == 0 or nodes_meant is subset(nodes_there)) }}
            say: >-
              node is {{ node | default('not given', true) }}; {{ host | default('the host', true) }} has
              {{ nodes_there | join(', ') or 'none' }}.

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

    - name: Check that the node's host is reachable
      ansible.builtin.assert:
        that: host in ansible_play_hosts
        fail_msg: >-
          {{ host }} is down, or lacks Docker or disk space. Nothing was changed.
          Fix that, then run the same command again.
        quiet: true
      run_once: true

- name: "2 Preflight: check the backup and the quorum"
  hosts: &host "{{ host | default('none_given', true) }}"
  become: true
  any_errors_fatal: true
  vars: &restore
    restore_nodes: "{{ node | default('') | node_names(restore_host_nodes) }}"
    restore_to: "{{ to | default('newest') | utc_timestamp }}"
    restore_undo: "{{ undo | default('') | run_name }}"
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Find the backup and check disk space
      ansible.builtin.include_role:
        name: restore
        tasks_from: find
      when: undo is not defined

    - name: Find the saved data
      ansible.builtin.include_role:
        name: restore
        tasks_from: undo_find
      when: undo is defined

    - name: Check that the other nodes have a quorum
      ansible.builtin.import_role:
        name: restore
        tasks_from: others

- name: "3 Confirm: review the plan"
  hosts: *host
  become: true
  vars:
    <<: *restore
    confirm_found: "{{ (restore_sources | default([{'source': 'undo'}])) | first }}"
    confirm_what:
      host: >-
        its state at {{ confirm_found.moment | default('') }}, from the local backup
        ({{ confirm_found.bytes | default(0) }} bytes)
      repository: >-
        its state at {{ confirm_found.moment | default('') }}, from the repository
        ({{ confirm_found.bytes | default(0) }} bytes)
      nothing: an empty data set
      undo: "the data saved by run {{ restore_undo }}"
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ restore_nodes | first }}"
        evidence_plan:
          - >-
            Stop {{ restore_nodes | first }} on {{ host }} briefly and replace its data with
            {{ confirm_what[confirm_found.source] }}
          - "Save its current data under this run's name; -e undo=<run> brings it back"
          - >-
            Repair it from the other nodes, which keep serving. Until it votes again, losing another node costs CP its
            quorum

- name: "4 Prepare: stage the data"
  hosts: *host
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Set up the drill
      ansible.builtin.include_role:
        name: drill
        tasks_from: setup
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Register cleanup of the staged data
      ansible.builtin.import_role:
        name: evidence
        tasks_from: undo
      vars:
        evidence_undo: [{role: restore, tasks_from: remove, vars: {restore_nodes: "{{ restore_nodes }}"}}]
      when: undo is not defined

    - name: Stage the restored data
      ansible.builtin.include_role:
        name: restore
        tasks_from: make
      when: undo is not defined

- name: "5 Switch: swap the data and repair"
  hosts: *host
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Renew the lock and record the restore source
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          restored: "{{ restore_sources | default([{'source': 'undo', 'run': restore_undo}]) | first }}"

    # Another node may have failed while the data was being staged.
    - name: Check again that the other nodes have a quorum
      ansible.builtin.import_role:
        name: restore
        tasks_from: others

    # A node that was left out of a promotion is still a replica of the other region.
    - name: Configure the node as a primary
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: primaries

    - name: Swap in the restored data
      ansible.builtin.include_role:
        name: restore
        tasks_from: swap
      when: undo is not defined

    - name: Swap in the saved data
      ansible.builtin.include_role:
        name: restore
        tasks_from: undo
      when: undo is defined

    - name: Repair the node from its peers
      ansible.builtin.import_role:
        name: restore
        tasks_from: repair

- name: "6 Verify: check the node"
  hosts: *host
  become: true
  any_errors_fatal: true
  vars: *restore
  tasks:
    - name: Check the node's vote, its key count and the other containers
      ansible.builtin.include_role:
        name: restore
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
    - name: Finish the drill
      ansible.builtin.include_role:
        name: drill
        tasks_from: finish
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Remove the drill's keys
      ansible.builtin.include_role:
        name: drill
        tasks_from: remove_keys
      vars:
        drill_remove_keys_of: run
      when: drill | default(false) | bool

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
