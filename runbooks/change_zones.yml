# Both regions get the zones that the inventory has now: from three to five, back, or one in the place of another. One node joins or leaves at a time.
#
# When to use: you have added zones to the inventory, or taken some out, and changed nothing else since the last playbooks/site.yml.
# When not to use: a zone stays and gets another machine (replace_host.yml); a standby region is added (playbooks/site.yml).
# Users see: nothing. Clients that know edges by address must stop using those that leave before you begin.
# Duration: a quarter of an hour, and the time to copy all data for each node that joins or leaves. Every instance of the service is replaced twice.
# Inverse: change_zones.yml (with the inventory as it was)
# Command: ansible-playbook runbooks/change_zones.yml -i inventories/<env> -e 'reason="survive the loss of two zones"'
#
# New hosts are empty, and their SSH keys are in known_hosts. Hosts that leave are out of the inventory and still run: they are reached at their addresses.
# gone=<address>,... gives up hosts that leave and are lost for good, with the AP writes that only they had. They must stay off.
# Interrupted: the same command goes on, or back if you have put the inventory back. confirm=<the region that serves> where nobody sits at a terminal.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: plan the change"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which nodes each host was given
      ansible.builtin.import_role: {name: upkeep, tasks_from: look}

    - name: Read which region serves
      ansible.builtin.include_role: {name: redis_node, tasks_from: observe}
      when: inventory_hostname in groups.zones

    - name: Find out which nodes join and leave
      ansible.builtin.import_role: {name: membership}

    - name: Assert that the nodes vote
      ansible.builtin.include_role: {name: membership, tasks_from: preflight}
      when: inventory_hostname == __membership_plan.asked

    - name: Record that this run may have other nodes than the region
      ansible.builtin.set_fact: {region_changes_nodes: true}

- name: "2 Preflight: check departing hosts"
  hosts: &leaving "{{ 'leaving' if 'leaving' in groups | default([]) else '!all' }}"
  become: true
  any_errors_fatal: true
  tags: always
  vars:
    next_step: run the same command again; if that host is lost for good, with -e gone=<its address>
  tasks:
    - name: Assert that the hosts that leave answer
      ansible.builtin.import_role: {name: membership, tasks_from: reach}

- name: "2 Preflight: check the inventory"
  ansible.builtin.import_playbook: ../playbooks/preflight.yml

- name: "3 Confirm: review the plan"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ __membership_plan.serving }}"
        evidence_plan: "{{ __membership_plan.lines }}"

- name: "4 Prepare: mark the change as started"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Note that the change has begun
      ansible.builtin.import_role: {name: membership, tasks_from: begin}

    - name: Have the monitors forget what leaves, so that it wakes nobody
      ansible.builtin.include_role: {name: monitoring}
      when: __membership_plan.leaving | length > 0 and inventory_hostname in monitors_there

    - name: Record that the regions have the old nodes and the new ones for a while
      ansible.builtin.set_fact:
        regions: "{{ __membership_plan.during }}"
        app_changing_nodes: "{{ __membership_plan.note.changing }}"

- name: "4 Prepare: drain departing hosts"
  hosts: *leaving
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Send clients to the zones that stay
      ansible.builtin.import_role: {name: membership, tasks_from: drain}

# New hosts are made, and their nodes run without a vote. Every instance learns of all nodes, and goes on counting those that it counted.
- name: "4 Prepare: set up new hosts"
  ansible.builtin.import_playbook: ../playbooks/hosts.yml

- name: "4 Prepare: start new nodes"
  ansible.builtin.import_playbook: ../playbooks/zones.yml

- name: "5 Switch: change the membership"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  vars:
    next_step: run the same command again; it goes on, or back if you have put the inventory back
  tasks:
    - name: Renew the lock, and record which nodes the region gets
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {nodes: "{{ __membership_plan.wanted }}", without: "{{ __membership_plan.without }}"}}

    - name: Let one node after the other join or leave
      ansible.builtin.include_role: {name: membership, tasks_from: change}
      when: inventory_hostname == __membership_plan.asked and not ansible_check_mode

    - name: Note which have left
      ansible.builtin.import_role: {name: membership, tasks_from: left}

    - name: Record that the regions are those of the inventory
      ansible.builtin.set_fact:
        regions: "{{ __membership_plan.after }}"
        app_changing_nodes: []

- name: "5 Switch: reconfigure app instances"
  hosts: zones
  become: true
  serial: 1
  tags: always
  tasks:
    - name: Renew the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: renew}

    - name: Have every instance know these nodes alone
      ansible.builtin.import_role: {name: app}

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
  tags: always
  tasks:
    - name: Assert that every node votes or follows, and every zone answers
      ansible.builtin.include_role: {name: upkeep, tasks_from: back}
      when: not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "7 Release: clean up departing hosts"
  hosts: *leaving
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - &retire
      name: Remove the nodes that have left
      ansible.builtin.include_role: {name: membership, tasks_from: retire}
      when: group_names | intersect(['zones', 'leaving']) | length > 0

    - &done
      name: Note that the change is over
      ansible.builtin.import_role: {name: membership, tasks_from: done}

- name: "7 Release: clean up remaining hosts"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Have the host run only the nodes that stay
      ansible.builtin.include_role: {name: redis_node}
      when: __membership_plan.leaving | length > 0 and inventory_hostname in groups.zones

    - *retire

    - name: Close the firewall to what has left
      ansible.builtin.include_role: {name: firewall}
      when: __membership_plan.leaving | length > 0

    - *done

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
