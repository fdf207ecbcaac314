# One node gets the data of a moment, or none, and is healed by the others, which serve meanwhile.
#
# When to use: a node lost its data or cannot load it; its disk was replaced; its data is in doubt. With much data a backup is faster than nothing: only
# what is younger comes from the others.
# When not to use: to undo a bad deploy (the others give this node back what they hold); two of three nodes lost their data (stop: docs/on-call.md);
# a node of the standby region (dr_follow.yml fills it anew).
# Users see: nothing. Until the node votes again, losing one more stops the CP face. Writes of the AP face that only this node had when it was stopped (those of
# its last moment) are in its kept data only; undo brings them back.
# Duration: a minute, and what Redis takes to load the data, twice; from nothing about a minute for each 500,000 keys.
# Inverse: restore_node.yml
# Command: ansible-playbook runbooks/restore_node.yml -i inventories/<env> -e host=lab-a1 -e node=db_g1 -e to=newest -e 'reason="disk of a1 replaced"'
#
# to=newest (the newest backup), to=2026-05-01T10:14:59Z (a moment), to=nothing (empty). undo=<run> instead puts back what that run kept; its name is that
# of the run's evidence. restore_from=repository takes the copy in the repository even if this host has a backup. confirm=<node> where nobody sits
# at a terminal; drill=true with a measuring client, where allowed. For a new host use replace_host.yml.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    host_nodes: "{{ (hostvars[host | default('')] | default({})).restore_host_nodes | default([]) }}"
    nodes_there: "{{ host_nodes | map(attribute='name') | list }}"
    nodes_meant: "{{ node | default('') | node_names(host_nodes) }}"
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ host | default('') in groups.zones and (to is defined) != (undo is defined) }}"
            say: >-
              Give -e host=<one of {{ groups.zones | join(', ') }}>, and either -e to=newest, to=<moment>, to=nothing, or -e undo=<run>; host is
              '{{ host | default('') }}', to is '{{ to | default('') }}', undo is '{{ undo | default('') }}'.
          - right: "{{ to | default('newest') in ['newest', 'nothing'] or not to | timestamp_error }}"
            say: "-e to={{ to | default('') | timestamp_error }} Or give -e to=newest, or -e to=nothing for an empty node."
          - right: "{{ nodes_meant | length == 1 and (nodes_there | length == 0 or nodes_meant is subset(nodes_there)) }}"
            say: >-
              Give -e node=<one of its nodes>; node is {{ node | default('', true) or 'not given' }}; {{ host | default('', true) or 'no host' }} has
              {{ nodes_there | join(', ') or 'none' }}.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

    - name: Assert that the node's host answers
      ansible.builtin.assert:
        that: host in ansible_play_hosts
        fail_msg: "{{ host }} does not answer. Nothing was changed. Have it answer to SSH, then run this again."
        quiet: true
      run_once: true

    - name: Set up the drill
      ansible.builtin.include_role: {name: drill, tasks_from: setup}
      when: drill | default(false) | bool and not ansible_check_mode

- name: "2 Preflight: check the backup and the quorum"
  hosts: &host "{{ host | default('none_given', true) }}"
  become: true
  any_errors_fatal: true
  tags: always
  vars: &restore
    restore_nodes: "{{ node | default('') | node_names(restore_host_nodes) }}"
    restore_to: "{{ to | default('newest') | utc_timestamp }}"
    restore_undo: "{{ undo | default('') | run_name }}"
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Assert that there is a backup, and room for it
      ansible.builtin.include_role: {name: restore, tasks_from: find}
      when: undo is not defined

    - name: Assert that the data to put back is kept
      ansible.builtin.include_role: {name: restore, tasks_from: undo_find}
      when: undo is defined

    - name: Assert that the region serves without the node
      ansible.builtin.import_role: {name: restore, tasks_from: others}

- name: "3 Confirm: review the plan"
  hosts: *host
  become: true
  tags: always
  vars:
    <<: *restore
    confirm_found: "{{ (__restore_found | default([{'source': 'undo'}])) | first }}"
    confirm_what:
      host: "what it was at {{ confirm_found.moment | default('') }}, from its host's backups ({{ confirm_found.bytes | default(0) }} bytes)"
      repository: "what it was at {{ confirm_found.moment | default('') }}, from the repository ({{ confirm_found.bytes | default(0) }} bytes)"
      nothing: nothing
      undo: "what run {{ restore_undo }} kept"
  tasks:
    - name: Show the plan and have the node typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ restore_nodes | first }}"
        evidence_plan:
          - "stop {{ restore_nodes | first }} of {{ host }} for a moment; its data becomes {{ confirm_what[confirm_found.source] }}"
          - "what it has now is kept under the name of this run; undo=<run> brings it back"
          - "it does not vote until the others have healed it. They serve meanwhile; if one more of them fails, the CP face stops"

- name: "4 Prepare: stage the data"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Record how they are removed, if they are not used
      ansible.builtin.import_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: restore, tasks_from: remove, vars: {restore_nodes: "{{ restore_nodes }}"}}]}
      when: undo is not defined

    - name: Make the restored files beside the data
      ansible.builtin.include_role: {name: restore, tasks_from: make}
      when: undo is not defined

- name: "5 Switch: swap the data and repair"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Renew the lock, and record what is restored
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {restored: "{{ __restore_found | default([{'source': 'undo', 'run': restore_undo}]) | first }}"}}

    # Another node may have failed while the files were made.
    - name: Assert that the region still serves without the node
      ansible.builtin.import_role: {name: restore, tasks_from: others}

    # One that was given up when its region was promoted still follows a node of the other region.
    - name: Have the node start as a primary
      ansible.builtin.include_role: {name: redis_node, tasks_from: primaries}

    - name: Exchange the data
      ansible.builtin.include_role: {name: restore, tasks_from: swap}
      when: undo is not defined

    - name: Put the kept data back
      ansible.builtin.include_role: {name: restore, tasks_from: undo}
      when: undo is defined

    - name: Have the others heal the node, and let it vote
      ansible.builtin.import_role: {name: restore, tasks_from: repair}

- name: "6 Verify: check the node"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Assert that the node votes, holds what the others hold, and no service was stopped
      ansible.builtin.include_role: {name: restore, tasks_from: verify}
      when: not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Finish the drill
      ansible.builtin.include_role: {name: drill, tasks_from: finish}
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
