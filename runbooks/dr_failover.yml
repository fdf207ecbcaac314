# Fail over to the standby region.
#
# When to use: the active region is down and will stay down for minutes, or serves wrong data. Losing one zone needs no
#   failover.
# When not to use: both regions are healthy. Use dr_failback.yml for a switchover without data loss.
# Impact: reads and writes fail until the failover completes. Unreplicated writes are lost; the plan shows how many
#   seconds at most.
# Duration: under a minute. The targets are an RTO of 15 minutes and an RPO of 5 minutes.
# Rollback: dr_failback.yml
# Command: holdfast-deploy run dr_failover -i INVENTORY -e to=west -e 'reason="east lost power at 03:10"'
#
# A drill first checks that the standby could take over within seconds. Until phase 5, a failure or Ctrl-C brings the
# old region back.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      emergency: true
    runbook_arguments:
      to:
        type: region
        required: true
        help: the region to promote
      accept_data_loss:
        type: duration
        nonempty: true
        help: proceed although the median replica lags by more than the RPO
      accept_unfenced:
        metavar: <region>
        help: proceed although hosts of the old region are unreachable and may still serve; not needed while armed
      without:
        metavar: "<node or host>,..."
        help: leave these nodes of the new region out of the promotion
      dns_failover_epoch:
        metavar: <number>
        help: only when a name server asks for it because DNS holds a higher epoch
      confirm:
        metavar: <region>
        help: skip the prompt
      drill:
        type: boolean
        help: measure RTO and RPO if the inventory allows drills
      fault:
        type: keyword
        choices: [power, partition, link, none]
        nonempty: true
        help: the fault that a drill injects
      by:
        type: keyword
        choices: [agents, itself]
        nonempty: true
        requires: [drill=true, fault=power|partition|link]
        help: leave the failover to the agents, as in docs/automatic-failover.md; itself is an alias
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: region_{{ to | default('') }}
  become: true
  tasks:
    - name: Skip hosts that are down or broken
      ansible.builtin.import_role:
        name: region
        tasks_from: skip_broken
      # probe no further hosts: a monitor may be in the lost region, and clients are waiting
      vars:
        region_probe_hosts: []

    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

    - name: Read the state of automatic failover
      ansible.builtin.include_role:
        name: region
        tasks_from: auto
      when: witness_wanted | bool

    - name: Check that the agents can be drilled
      ansible.builtin.include_tasks: tasks/automatic_drill_armed.yml
      when: failover_by_itself

- name: "Drill only: check the standby, then inject the fault"
  ansible.builtin.import_playbook: _drill_start.yml

- name: "2 Preflight: plan the failover"
  hosts: region_{{ to | default('') }}
  become: true
  tasks:
    - name: Check the client credentials without blocking the failover
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      vars:
        drill_credentials_required: false

    - name: Check the replicas and choose the new epoch
      ansible.builtin.import_role:
        name: region
        tasks_from: plan

    - name: Check that clients could be served
      ansible.builtin.import_role:
        name: region
        tasks_from: can_serve

    - name: Share the plan with the other hosts
      ansible.builtin.set_fact:
        plan: "{{ region_promotion_plan }}"
        # Whether to claim the armed witness. Fencing is then optional, because the old region stops serving when its
        # leases expire.
        claims: "{{ region_auto_failover.claimable | default(false) and accept_unfenced | default('') == '' }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars: &names
    dns_failover_region: "{{ to }}"
    dns_failover_epoch: "{{ hostvars.localhost.plan.epoch }}"
  tasks:
    - name: Skip name servers that are down
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: reach

    - name: Dry-run the DNS change
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: check_point

    - name: Group the reachable name servers
      ansible.builtin.group_by:
        key: name_servers_reached

- name: "3 Confirm: review the plan"
  hosts: region_{{ to | default('') }}
  become: true
  vars:
    plan: "{{ hostvars.localhost.plan }}"
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ to }}"
        evidence_plan: >-
          {{ ['Fence ' ~ region_other ~ ', then promote ' ~ to ~ ' at region epoch ' ~ plan.epoch] + plan.loss
             + ['If ' ~ region_other ~ ' still serves clients without replicating, the loss grows until it is fenced']
             + plan.behind }}

# No any_errors_fatal: if one host cannot be fenced, the others must still be.
- name: "4 Prepare: fence the old region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  vars:
    region_epoch: "{{ hostvars.localhost.plan.epoch }}"
    region_reason: "{{ reason }}"
    # A drill ignores accept_unfenced: it can roll back, so it has no reason to risk a split brain.
    fence_optional: >-
      {{ hostvars.localhost.claims or (accept_unfenced | default('') == region and not drill | default(false) | bool) }}
    region_accept_unreached: >-
      {{ fence_optional or (drill | default(false) | bool and fault | default('') == 'power') }}
  tasks:
    - name: Skip unreachable hosts of the old region
      ansible.builtin.import_role:
        name: region
        tasks_from: reach

    - name: Fence the zone
      block:
        - name: Register the rollback
          ansible.builtin.import_role:
            name: region
            tasks_from: remember

        - name: Fence the nodes
          ansible.builtin.import_role:
            name: region
            tasks_from: fence

        - name: Fence the edge
          ansible.builtin.import_role:
            name: edge
            tasks_from: fence

        - name: Stop the app instances
          ansible.builtin.import_role:
            name: app
            tasks_from: stop
      rescue:
        - name: Require accept_unfenced for a host that could not be fenced
          ansible.builtin.assert:
            that: fence_optional
            fail_msg: >-
              This host is reachable but could not be fenced. {{ 'Run `sudo holdfast health` on it'
              if drill | default(false) | bool else 'Power it off, then run again with -e accept_unfenced=' ~ region }}.
            quiet: true

- name: "Drill only: keep the old region isolated"
  ansible.builtin.import_playbook: _drill_isolate_after_fence.yml

- name: "5 Switch: DNS"
  hosts: name_servers_reached
  become: true
  any_errors_fatal: true
  vars: *names
  tasks:
    - name: Point the DNS records at the new region
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: point

- name: "5 Switch: promote replicas"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  vars:
    region_epoch: "{{ hostvars.localhost.plan.epoch }}"
    region_reason: "{{ reason }}"
    redis_node_without: "{{ region_without }}"
  tasks:
    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record

    - name: Promote the replicas to primaries
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: promote

    - name: Activate the region
      ansible.builtin.import_role:
        name: region
        tasks_from: promote
      vars:
        region_claims: "{{ hostvars.localhost.claims }}"

- name: "Drill only: with by=agents, keep the old region isolated"
  ansible.builtin.import_playbook: _drill_isolate_after_takeover.yml

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  vars:
    next_step: &active >-
      run `holdfast-deploy verify -i INVENTORY`; {{ to }} is already active, so do not repeat the failover
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client
      vars:
        drill_defer_key_removal: true
      when: drill_missing_credentials | length == 0

- name: "8 Close: release the lock"
  hosts: region_{{ to | default('') }}
  become: true
  vars:
    next_step: *active
  tasks:
    - name: Finish the drill
      ansible.builtin.include_tasks: tasks/drill_finish.yml
      vars:
        cut_off_monitors: >-
          {{ monitors_there | intersect(groups['region_' ~ region_other]) if fault | default('') == 'link' else [] }}
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Warn that the failover was not verified
      ansible.builtin.debug:
        msg: >-
          WARNING: switched, not verified. {{ to }} is active, but the client test was skipped because
          {{ drill_missing_credentials | join(' and ') }} is missing. Run `sudo holdfast health` on a host in {{ to }}
          and check an application.
      run_once: true
      when: drill_missing_credentials | length > 0 and not ansible_check_mode

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
      vars:
        evidence_facts: "{{ {'outcome': 'switched, not verified'} if drill_missing_credentials else {} }}"
