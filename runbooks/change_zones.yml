# Add, remove or replace zones in both regions to match the inventory. One node joins or leaves at a time.
#
# When to use: you added or removed zones in the inventory and changed nothing else since the last playbooks/site.yml.
# When not to use: a zone stays but gets a new machine (replace_host.yml), or you are adding a standby region
#   (playbooks/site.yml).
# Impact: none. Clients that reach edges by address must stop using the departing ones first.
# Duration: 15 minutes, plus a full data transfer for each node that joins or leaves. Every app instance is replaced
#   twice.
# Rollback: change_zones.yml (with the previous inventory)
# Command: holdfast-deploy run change_zones -i INVENTORY -e 'reason="survive the loss of two zones"'
#
# New hosts must be empty, with their SSH keys in known_hosts. Departing hosts must be out of the inventory but still
# running; they are reached by address. Repeat the command to resume an interrupted run, or revert the inventory first
# to roll it back.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      gone:
        type: list
        metavar: <address>
        help: "departing hosts that are permanently lost, with any AP writes only they had; they must stay off"
      confirm:
        metavar: <active region>
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: plan the change"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Read each host's deployed nodes
      ansible.builtin.import_role:
        name: upkeep
        tasks_from: look

    - name: Detect the active region
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: observe
      when: inventory_hostname in groups.zones

    - name: Determine which nodes join and leave
      ansible.builtin.import_role:
        name: membership

    - name: Check that the nodes vote
      ansible.builtin.include_role:
        name: membership
        tasks_from: preflight
      when: inventory_hostname == membership_change.asked

    # Departing nodes run until they have left. An unfinished change must be able to resume, because playbooks refuse to
    # run until then.
    - name: Check that the rest can serve without the departing edges
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: remaining
      vars:
        upkeep_regions: "{{ membership_change.during }}"
        upkeep_outages: ["{{ membership_change.leaving_hosts | product(['edge']) | map('join', '/') | list }}"]
      when: membership_change.leaving_hosts | length > 0 and not membership_change.begun

    - name: Allow the inventory to differ from the deployed nodes
      ansible.builtin.set_fact:
        region_changes_nodes: true

- name: "2 Preflight: check departing hosts"
  hosts: &leaving "{{ 'leaving' if 'leaving' in groups | default([]) else '!all' }}"
  become: true
  any_errors_fatal: true
  vars:
    next_step: run the same command again, adding -e gone=<address> if that host is permanently lost
  tasks:
    - name: Check the departing hosts
      ansible.builtin.import_role:
        name: membership
        tasks_from: reach

- name: "2 Preflight: check the inventory"
  ansible.builtin.import_playbook: ../playbooks/preflight.yml

- name: "3 Confirm: review the plan"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ membership_change.serving }}"
        evidence_plan: "{{ membership_change.lines + upkeep_missing | default([]) }}"

- name: "4 Prepare: mark the change as started"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Mark the change as started
      ansible.builtin.import_role:
        name: membership
        tasks_from: begin

    - name: Remove the departing hosts from monitoring
      ansible.builtin.include_role:
        name: monitoring
      when: membership_change.leaving | length > 0 and inventory_hostname in monitors_there

    - name: Use both old and new nodes during the change
      ansible.builtin.set_fact:
        regions: "{{ membership_change.during }}"
        app_changing_nodes: "{{ membership_change.note.changing }}"

- name: "4 Prepare: drain departing hosts"
  hosts: *leaving
  become: true
  any_errors_fatal: true
  tasks:
    - name: Drain the departing zones
      ansible.builtin.import_role:
        name: membership
        tasks_from: drain

# New nodes start without a vote. App instances learn of all nodes but still count the quorum over the old ones.
- name: "4 Prepare: set up new hosts"
  ansible.builtin.import_playbook: ../playbooks/hosts.yml

- name: "4 Prepare: start new nodes"
  ansible.builtin.import_playbook: ../playbooks/zones.yml

- name: "5 Switch: change the membership"
  hosts: *all
  become: true
  any_errors_fatal: true
  vars:
    next_step: run the same command again to resume, or revert the inventory first to roll back
  tasks:
    - name: Renew the lock and record the new membership
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          nodes: "{{ membership_change.wanted }}"
          without: "{{ membership_change.without }}"

    - name: Add and remove nodes one at a time
      ansible.builtin.include_role:
        name: membership
        tasks_from: change
      when: inventory_hostname == membership_change.asked and not ansible_check_mode

    - name: Record which nodes have left
      ansible.builtin.import_role:
        name: membership
        tasks_from: left

    - name: Use only the inventory's nodes from here on
      ansible.builtin.set_fact:
        regions: "{{ membership_change.after }}"
        app_changing_nodes: []

- name: "5 Switch: reconfigure app instances"
  hosts: zones
  become: true
  serial: 1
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

    - name: Reconfigure the app instances
      ansible.builtin.import_role:
        name: app

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: not ansible_check_mode

- name: "5 Switch: DNS"
  ansible.builtin.import_playbook: ../playbooks/names.yml

- name: "5 Switch: backups"
  ansible.builtin.import_playbook: ../playbooks/backup.yml

- name: "5 Switch: monitoring"
  ansible.builtin.import_playbook: ../playbooks/monitoring.yml

- name: "6 Verify: check nodes and zones"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that every node and zone is healthy
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: back
      when: not ansible_check_mode

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

- name: "7 Release: clean up departing hosts"
  hosts: *leaving
  become: true
  any_errors_fatal: true
  tasks:
    - &retire
      name: Remove the nodes that have left
      ansible.builtin.include_role:
        name: membership
        tasks_from: retire
      when: group_names | intersect(['zones', 'leaving']) | length > 0

    - &done
      name: Mark the change as finished
      ansible.builtin.import_role:
        name: membership
        tasks_from: done

- name: "7 Release: clean up remaining hosts"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Reconfigure the remaining nodes
      ansible.builtin.include_role:
        name: redis_node
      when: membership_change.leaving | length > 0 and inventory_hostname in groups.zones

    - *retire

    - name: Close the firewall to the departed hosts
      ansible.builtin.include_role:
        name: firewall
      when: membership_change.leaving | length > 0

    - *done

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
