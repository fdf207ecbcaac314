# Fail back to a recovered region, or switch over to the standby, without losing a write. The region resyncs, then takes
# over.
#
# When to use: after dr_failover.yml, once the old region is healthy again; or for a planned switchover.
# When not to use: the active region is lost or serves wrong data (dr_failover.yml), or any host in either region is
#   down.
# Impact: reads and writes fail for a few seconds during the switchover. No acknowledged write is lost.
# Duration: a minute, plus comparing and resyncing the regions: up to eight minutes per million keys on a busy machine.
# Rollback: dr_failback.yml (to the other region)
# Command: holdfast-deploy run dr_failback -i INVENTORY -e to=east -e 'reason="east has power again"'
#
# The hosts switch by themselves, so losing this machine or pressing Ctrl-C in phase 5 does not stop the switch.
#
# Unreplicated writes on the returning region are exported to the evidence directory before the resync overwrites them.
# If there are any, the run stops, reports how many, and asks for the replay option.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      to:
        type: region
        required: true
        help: the region that becomes active
      replay:
        type: keyword
        choices: [safe, none]
        help: "write unreplicated writes back where the key has not changed since, or write none back"
      dns_failover_epoch:
        metavar: <number>
        help: only when a name server asks for it because DNS holds a higher epoch
      confirm:
        metavar: <region>
        help: skip the prompt
      drill:
        type: boolean
        help: measure the switchover if the inventory allows drills
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: check the switchover workers"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Wait for the workers of an interrupted run
      ansible.builtin.import_role:
        name: region
        tasks_from: switchover_idle

    - name: Check that the hosts can switch over by themselves
      ansible.builtin.import_role:
        name: region
        tasks_from: switchover_supported

- name: "2 Preflight: check the active region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      vars:
        drill_route_required: "{{ 'edges' if replay | default('') == 'safe' else 'none' }}"

    - name: Download the records of automatic failovers
      ansible.builtin.include_role:
        name: evidence
        tasks_from: collect
      when: witness_wanted | bool and not ansible_check_mode

    - name: Check that only this region is active
      ansible.builtin.import_role:
        name: region
        tasks_from: serves

    - name: Share the epoch with the other hosts
      ansible.builtin.set_fact:
        serving_epoch: "{{ region_status.epoch }}"
        # Whether the hosts carry out the switchover themselves. The control machine does it instead if they run an
        # older release, or if an interrupted run left a node fenced.
        by_workers: >-
          {{ region_switchover_supported
          and 'fenced' not in region_status.nodes.values() | map(attribute='state', default='') }}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that all name servers answer and agree
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: verify

    - name: Dry-run the DNS change
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: check_point
      vars:
        dns_failover_region: "{{ to }}"
        dns_failover_epoch: "{{ hostvars.localhost.serving_epoch | int + 1 }}"

- name: "3 Confirm: review the plan"
  hosts: region_{{ to | default('') }}
  become: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ to }}"
        evidence_plan:
          - "Export unreplicated writes from {{ to }}, then OVERWRITE its data with that of {{ region_other }}"
          - "Fence {{ region_other }}, promote {{ to }} once it has caught up, and make {{ region_other }} the standby"
          - >-
            {{ 'The hosts finish or cancel the switch by themselves' if hostvars.localhost.by_workers
               else 'KEEP THIS MACHINE CONNECTED: if it is lost during the switch, no region serves' }}

- name: "4 Prepare: start the drill, if any"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Set up the drill
      ansible.builtin.include_role:
        name: drill
        tasks_from: setup
      when: drill | default(false) | bool and not ansible_check_mode

- name: "4 Prepare: resync the returning region"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Start the region fenced and export its unreplicated writes
      ansible.builtin.import_role:
        name: region
        tasks_from: come_back
      vars:
        region_epoch: "{{ hostvars.localhost.serving_epoch }}"
        region_reason: "{{ reason }}"

    - name: Resync the nodes as replicas, one at a time
      ansible.builtin.import_role:
        name: redis_node
        tasks_from: follow

    - name: Check replication and choose the new epoch
      ansible.builtin.import_role:
        name: region
        tasks_from: plan
      vars:
        region_planned: true

    # Before the switch, which the hosts complete even without this machine. A drill has already replaced that silence
    # with its own.
    - name: End the silence that a drill left on this region
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: expire
      vars:
        monitoring_silenced: ["{{ to }}"]
      when: not drill | default(false) | bool

    - name: Share the plan with the other hosts
      ansible.builtin.set_fact:
        plan: "{{ region_promotion_plan }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "4 Prepare: let DNS follow the switch"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tasks:
    - name: Answer with whichever region is healthy
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: switchover

- name: "5 Switch: without workers, fence the active region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  vars: &switch
    region_epoch: "{{ hostvars.localhost.plan.epoch }}"
    region_reason: "{{ reason }}"
  tasks:
    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: renew

    - name: Stop writes and wait for the replicas to catch up
      ansible.builtin.import_role:
        name: region
        tasks_from: hand_over
        rolespec_validate: false
      when: not hostvars.localhost.by_workers

- name: "5 Switch: the workers fence and promote"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  vars:
    <<: *switch
    next_step: run `holdfast-deploy health -i INVENTORY`, which shows the active region and what is left to do
  tasks:
    - name: Hand the switchover to the hosts
      ansible.builtin.import_role:
        name: region
        tasks_from: switchover
      when: hostvars.localhost.by_workers

- name: "5 Switch: DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars:
    dns_failover_region: "{{ to }}"
    dns_failover_epoch: "{{ hostvars.localhost.plan.epoch }}"
    next_step: &go_on >-
      complete the switchover with `holdfast-deploy run
      {{ 'dr_follow' if hostvars.localhost.by_workers else 'dr_failover' }} -i INVENTORY
      -e to={{ 'OLD_REGION' if hostvars.localhost.by_workers else to }} -e 'reason="complete the failback"'`
  tasks:
    - name: Point the DNS records at the new region
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: point
        rolespec_validate: false

- name: "5 Switch: without workers, promote replicas"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  vars:
    <<: *switch
    redis_node_planned: true
    redis_node_without: "{{ region_without }}"
    next_step: *go_on
  tasks:
    - name: Promote the replicas and demote the old primaries
      ansible.builtin.import_role:
        name: region
        tasks_from: take_over
        rolespec_validate: false
      when: not hostvars.localhost.by_workers

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  vars:
    next_step: &stand_by >-
      make the old region the standby, as {{ to }} is already active:
      `holdfast-deploy run dr_follow -i INVENTORY -e to=OLD_REGION -e 'reason="complete the failback"'`
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

- name: "7 Release: make the old region the standby"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  vars:
    next_step: *stand_by
  tasks:
    - name: Make the remaining old primaries replicas, one full resync at a time
      ansible.builtin.import_role:
        name: redis_node
        tasks_from: follow

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Remove the workers
      ansible.builtin.import_role:
        name: region
        tasks_from: switchover_idle

    - name: Finish the drill
      ansible.builtin.include_role:
        name: drill
        tasks_from: finish
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Remove the keys of drills, now that nothing is left to replay
      ansible.builtin.include_role:
        name: drill
        tasks_from: remove_keys

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
