# The region that serves goes back to one moment: everything that was written since is undone, on all nodes, on both faces.
#
# When to use: what is stored is wrong since a known moment (a bad deployment, a wrong bulk delete), and going back costs less than keeping it.
# When not to use: one node is lost (its region heals it), or a few keys are wrong (restore_key.yml brings them back and undoes nothing else).
# Users see: refused reads and writes while the nodes' data is exchanged and loaded. Then the state of the moment.
# Duration: a minute, and that in which each node's data is written and loaded twice; the service is away for the second loading.
# Inverse: restore_region.yml (with -e undo=<run>: the data of before comes back, and what was written since the restore goes)
# Command: ansible-playbook runbooks/restore_region.yml -i inventories/<env> -e to=2026-05-01T10:14:59Z -e 'reason="the deployment of 10:15 emptied carts"'
#
# The data of before stays on the hosts as <node>.before-<run>; playbooks/leftovers.yml lists it. After an interruption the same command goes on; a run that
# exchanged no data yet is given up with -e abandon=<run>. More: without=<node or host>,... for nodes that are gone, or emptied before they return;
# accept_unseen=<region> if nobody promotes the other one, which does not answer; restore_from=repository; confirm=<region> where nobody is at a terminal.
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
          - right: "{{ [to | default(''), undo | default(''), abandon | default('')] | select | length == 1 }}"
            say: >-
              Give one of these: -e to=<moment as 2026-05-01T10:14:59Z>; -e undo=<run> to take a restore back; -e abandon=<run> to give one up that put
              nothing back yet.
          - right: "{{ to | default('', true) == '' or not to | timestamp_error }}"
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

    - name: Read which region is restored, and which one follows it
      ansible.builtin.import_role: {name: restore_region, tasks_from: side}

    - name: Record it as groups
      ansible.builtin.group_by: {key: "side_{{ __restore_region_side }}"}

- name: "2 Preflight: stage and preview the restore"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: &restore
    restore_nodes: "{{ __restore_region_left }}"
    restore_to: "{{ __restore_region_plan.to or 'newest' }}"
    restore_undo: "{{ __restore_region_plan.undo }}"
    restore_undo_again: false
    restore_run: "{{ __restore_region_plan.run }}"
    restore_region_plan: "{{ __restore_region_plan }}"
    restore_region_private_nodes: "{{ __restore_region_left }}"
    region_epoch: "{{ __restore_region_plan.fence }}"
    region_reason: "{{ reason }}"
    forward: "{{ __restore_region_plan.to != '' and __restore_region_left | length > 0 }}"
    backward: "{{ __restore_region_plan.undo != '' and __restore_region_left | length > 0 }}"
  tasks:
    - name: Assert that it can be done, and under which epochs
      ansible.builtin.import_role: {name: restore_region, tasks_from: plan}

    - name: Find the backups for the moment
      ansible.builtin.include_role: {name: restore, tasks_from: find}
      when: forward | bool

    - name: Find the data of before
      ansible.builtin.include_role: {name: restore, tasks_from: undo_find}
      when: backward | bool

    - name: Record how it is removed, if it is not used
      ansible.builtin.include_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: restore, tasks_from: remove, vars: {restore_nodes: "{{ restore_nodes }}"}}]}
      when: forward | bool

    - name: Build the data of the moment aside, while the nodes go on serving
      ansible.builtin.include_role: {name: restore, tasks_from: make}
      when: forward | bool and not ansible_check_mode

    - name: Compare it with what is there now
      ansible.builtin.include_role: {name: restore_region, tasks_from: preview}
      when: forward | bool and not ansible_check_mode and not __restore_region_plan.begun

- name: "3 Confirm: review the plan"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ region }}"
        evidence_plan: "{{ __restore_region_plan.lines + __restore_region_previews | default([]) + __restore_region_examples | default([]) }}"

- name: "5 Switch: swap the data"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Renew the lock, and record what is done
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {plan: "{{ __restore_region_plan }}", preview: "{{ __restore_region_previews | default([]) }}"}}

    - name: Write that the restore has begun
      ansible.builtin.import_role: {name: restore_region, tasks_from: begin}

    - name: Start the nodes that an interrupted run has stopped
      ansible.builtin.include_role: {name: restore, tasks_from: start}
      vars: {restore_nodes: "{{ __restore_region_names | difference(__restore_region_half) }}"}
      when: __restore_region_plan.begun

    - name: Stop accepting writes, and reads; every node says why, so nothing else need be stopped
      ansible.builtin.include_role: {name: region, tasks_from: fence}
      when: __restore_region_fences

    - name: Assert that every node refuses, or have the region serve as before
      ansible.builtin.include_role: {name: restore_region, tasks_from: fenced}
      when: __restore_region_fences

    - name: Renew the lock before data is exchanged
      ansible.builtin.import_role: {name: evidence, tasks_from: renew}

    - name: Put the data of the moment in its place
      ansible.builtin.include_role: {name: restore, tasks_from: swap}
      when: forward | bool

    - name: Put the data of before back
      ansible.builtin.include_role: {name: restore, tasks_from: undo}
      when: backward | bool

    - name: Let the region serve again
      ansible.builtin.import_role: {name: restore_region, tasks_from: adopt}

    - name: Write that the restore has ended and can be taken back, whatever is wrong with the standby region
      ansible.builtin.import_role: {name: restore_region, tasks_from: end}

- name: "6 Verify: check clients and the standby"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  vars: *restore
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

    - name: Verify that the standby region holds what was restored
      ansible.builtin.import_role: {name: restore_region, tasks_from: verify}

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
