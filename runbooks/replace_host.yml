# Replace an active, standby or operations host with an empty machine of the same name.
#
# When to use: a host is lost along with its disk, or its hardware must be swapped.
# When not to use: the host returns with its disk (start it, then run playbooks/zones.yml); only its node lost data
#   (restore_node.yml); a whole region is lost (docs/regions.md).
# Impact: none, but until the new node votes, losing another of three costs CP its quorum.
# Duration: half a minute to drain the old host; about six minutes for the new one, plus a minute per 500,000 keys.
# Rollback: playbooks/zones.yml (restarts a drained host that should stay after all)
# Command: holdfast-deploy run replace_host -i INVENTORY -e host=b1 -e 'reason="mainboard failure"'
#
# 1. If the old host is still up at its inventory address, the command drains it without failing a request and stops.
#    Swap the machine.
# 2. Add the new host's SSH key to known_hosts. If its address differs, update the inventory (also regions, if you list
#    them).
#   An old host that is still running at the old address is drained first.
# 3. Run the same command. It applies playbooks/site.yml, so that all hosts learn of the new one. Repeat it to resume an
#    interrupted run.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      host:
        type: host
        groups: [zones, operations]
        required: true
        help: the host to replace; a node name would be ambiguous
      confirm:
        metavar: <host>
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

    - name: Check SSH access and the host key
      ansible.builtin.import_role:
        name: region
        tasks_from: login
      run_once: true

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  vars: &new_software
    accept_changes: software  # what the new machine's image runs must not hold up the replacement
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

    - name: Check that Ansible can manage the host
      ansible.builtin.assert:
        that: host in ansible_play_hosts
        fail_msg: >-
          {{ host }} accepts SSH, but Ansible cannot manage it. Check the inventory's user and key, sudo and Python.
          Nothing was changed.
        quiet: true
      run_once: true

- name: "2 Preflight: plan the replacement"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Detect the node roles and the active region
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: observe
      when: inventory_hostname in groups.zones

    - name: Check that the host can be replaced
      ansible.builtin.import_role:
        name: upkeep
        tasks_from: replacement

    - name: Check that the other nodes have a quorum
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: others
      vars:
        upkeep_nodes: "{{ upkeep_replace_plan.nodes }}"
      when: upkeep_replace_plan.votes and inventory_hostname == upkeep_replace_plan.asked

    - name: Check whether the old host still runs at its old address
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: before
      vars:
        upkeep_nodes: "{{ upkeep_replace_plan.nodes }}"
      when: upkeep_replace_plan.before != '' and inventory_hostname == upkeep_replace_plan.asked

    # Replacing a host that is already lost takes nothing down.
    - name: Check that the rest can serve without the old host
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: remaining
      vars:
        upkeep_outages: [["{{ host }}"]]
      when: >-
        upkeep_replace_plan.lives or hostvars[upkeep_replace_plan.asked or host].upkeep_old_host_running
        | default(false)

- name: "2 Preflight: check the inventory"
  ansible.builtin.import_playbook: ../playbooks/preflight.yml
  vars: *new_software

- name: "3 Confirm: review the plan"
  hosts: &host "{{ host | default('none_given', true) }}"
  become: true
  any_errors_fatal: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ host }}"
        evidence_plan: "{{ upkeep_replace_steps + upkeep_missing | default([]) }}"

- name: "4 Prepare: mark the new host"
  hosts: *host
  become: true
  any_errors_fatal: true
  tasks:
    - name: Mark the empty host as the replacement
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: begin
      vars:
        upkeep_work: replace
      when: not upkeep_replace_plan.lives

- name: "5 Switch: drain the old host"
  hosts: *host
  become: true
  any_errors_fatal: true
  vars:
    redis_node_only: "{{ upkeep_nodes }}"
  tasks:
    - name: Renew the lock and record the replacement
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          replaced: "{{ host }}"
          old_one_lives: "{{ upkeep_replace_plan.lives }}"

    - name: Drain the old host
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: drain
      when: upkeep_replace_plan.lives and upkeep_replace_plan.nodes | length > 0 and not ansible_check_mode

    - name: Drain the old host at its old address
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: drain
      vars:
        ansible_host: "{{ upkeep_replace_plan.before_ssh }}"
      when: >-
        not ansible_check_mode and hostvars[upkeep_replace_plan.asked or inventory_hostname].upkeep_old_host_running
        | default(false)

- name: "5 Switch: stop if the old host is still in place"
  hosts: *all
  become: true
  tasks:
    - name: Stop until the machine has been swapped
      when: upkeep_replace_plan.lives
      block:
        - name: Show the next step
          ansible.builtin.debug:
            msg: >-
              {{ host }} is drained. Power it off, install the empty machine, add its SSH key to known_hosts, then run
              the same command again. To keep the old host instead, run `holdfast-deploy zones -i INVENTORY`.
          run_once: true

        - name: Close the run
          ansible.builtin.include_role:
            name: evidence
            tasks_from: close

# Run the playbooks of site.yml one by one, and renew the runbook lock after each long one.
- name: "5 Switch: set up the host"
  ansible.builtin.import_playbook: ../playbooks/hosts.yml

- name: "5 Switch: renew the lock after host setup"
  hosts: *all
  become: true
  tasks:
    - &renew
      name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: renew

- name: "5 Switch: images"
  ansible.builtin.import_playbook: ../playbooks/images.yml

- name: "5 Switch: renew the lock after images"
  hosts: *all
  become: true
  tasks: [*renew]

- name: "5 Switch: start the zone"
  ansible.builtin.import_playbook: ../playbooks/zones.yml

- name: "5 Switch: renew the lock after the zone"
  hosts: *all
  become: true
  tasks: [*renew]

- name: "5 Switch: DNS"
  ansible.builtin.import_playbook: ../playbooks/names.yml

- name: "5 Switch: backups"
  ansible.builtin.import_playbook: ../playbooks/backup.yml

- name: "5 Switch: monitoring"
  ansible.builtin.import_playbook: ../playbooks/monitoring.yml

- name: "6 Verify: check replication"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the replicas of its nodes have reconnected
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: back
      when:
        - upkeep_replace_plan.votes and inventory_hostname != host
        - upkeep_nodes | intersect(upkeep_replace_plan.nodes) | length > 0 and not ansible_check_mode

- name: "6 Verify: check the new host"
  hosts: *host
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the host is healthy
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: back
      when: upkeep_replace_plan.nodes | length > 0 and not ansible_check_mode

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

    - name: Mark the replacement as finished
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: done

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
