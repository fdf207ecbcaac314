# Activate a region when nodes are up but neither region is serving.
#
# When to use: `holdfast health` reports NoRegionServes or TwoRegionsAtOneEpoch: after a total outage that left no node
#   knowing the active region, after a split brain in which both regions stopped serving, or after an abandoned
#   switchover.
# When not to use: a region is serving; or the active region is lost and the standby has its replicas (dr_failover.yml).
# Impact: reads and writes fail until it completes. Writes that only the other region acknowledged will be missing; the
#   plan shows how many seconds of them.
# Duration: under a minute.
# Rollback: dr_failback.yml
# Command: holdfast-deploy run open_region -i INVENTORY -e to=east \
#   -e 'reason="both regions lost power at 03:10; east was active"'
#
# The other region's data is not overwritten. dr_follow.yml does that later, after exporting its unreplicated writes.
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
        help: the region to activate
      accept_data_loss:
        type: duration
        nonempty: true
        help: proceed although the other region was active more recently
      accept_unfenced:
        metavar: <region>
        help: proceed although the other region is unreachable and may still serve clients
      without:
        metavar: "<node or host>,..."
        help: leave out permanently lost nodes of this region
      dns_failover_epoch:
        metavar: <number>
        help: only when a name server asks for it because DNS holds a higher epoch
      confirm:
        metavar: <region>
        help: skip the prompt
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

- name: "2 Preflight: compare the regions"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  vars:
    region_accept_unreached: "{{ accept_unfenced | default('') == region_other }}"
  tasks:
    - name: Check the client credentials without blocking the recovery
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      vars:
        drill_credentials_required: false

    - name: Check that this region may be activated and choose the epoch
      ansible.builtin.import_role:
        name: region
        tasks_from: opening

    - name: Share the plan with the other hosts
      ansible.builtin.set_fact:
        opening: "{{ region_opening_plan }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check the other region"
  hosts: &other zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  vars: &unreached
    region_accept_unreached: "{{ accept_unfenced | default('') == region }}"
  tasks:
    - name: Skip unreachable hosts of the other region
      ansible.builtin.import_role:
        name: region
        tasks_from: reach

    - name: Check that the other region is not serving
      ansible.builtin.import_role:
        name: region
        tasks_from: closed

    # Compare the epochs on the control machine, because the regions may be unable to reach each other.
    - name: Choose an epoch that is unused in both regions
      ansible.builtin.set_fact:
        opening: >-
          {{ hostvars.localhost.opening
          | combine({'epoch': [hostvars.localhost.opening.epoch, region_unused_epoch | int] | max}) }}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars: &names
    dns_failover_region: "{{ to }}"
    dns_failover_epoch: "{{ hostvars.localhost.opening.epoch }}"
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
    opening: "{{ hostvars.localhost.opening }}"
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ to }}"
        evidence_plan:
          - "{{ opening.lines | first }}"
          - "Activate {{ to }} at region epoch {{ opening.epoch }}"
          - "{{ opening.lines | last }}"

# No any_errors_fatal: if one host cannot be fenced, the others must still be.
- name: "4 Prepare: fence the other region"
  hosts: *other
  become: true
  vars:
    <<: *unreached
    region_epoch: "{{ hostvars.localhost.opening.epoch }}"
    region_reason: "{{ reason }}"
  tasks:
    - name: Skip unreachable hosts of the other region
      ansible.builtin.import_role:
        name: region
        tasks_from: reach

    - name: Fence the other region
      block:
        - name: Fence the nodes
          ansible.builtin.import_role:
            name: region
            tasks_from: fence
      rescue:
        - name: Require accept_unfenced for a host that could not be fenced
          ansible.builtin.assert:
            that: region_accept_unreached | bool
            fail_msg: >-
              This host is reachable but could not be fenced. Power it off, then run again with
              -e accept_unfenced={{ region }}.
            quiet: true

- name: "4 Prepare: start the services"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Start services that an abandoned switchover stopped
      ansible.builtin.import_role:
        name: region
        tasks_from: start_available

- name: "5 Switch: DNS"
  hosts: name_servers_reached
  become: true
  any_errors_fatal: true
  vars: *names
  tasks:
    - name: Point the DNS records at the region
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: point

- name: "5 Switch: activate the region"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  vars:
    region_epoch: "{{ hostvars.localhost.opening.epoch }}"
    region_reason: "{{ reason }}"
  tasks:
    - name: Renew the lock and record the state of both regions
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          opening: "{{ hostvars.localhost.opening }}"

    - name: Activate the region
      ansible.builtin.import_role:
        name: region
        tasks_from: open

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  vars:
    next_step: &well >-
      run `holdfast-deploy verify -i INVENTORY`; {{ to }} is already active, so do not repeat this runbook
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
    next_step: *well
  tasks:
    - name: End the silence that a drill left on this region
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: expire
      vars:
        monitoring_silenced: ["{{ to }}"]
        monitoring_resolve_seconds: 0

    - name: Show the next step
      ansible.builtin.debug:
        msg: >-
          {{ to }} is active. If `holdfast health` reports NoStandby, export the unreplicated writes
          of {{ region_other }} and make it the standby: holdfast-deploy run dr_follow -i INVENTORY
          -e to={{ region_other }} -e 'reason="restore the standby"'
      run_once: true
      when: "'region_' ~ region_other in groups"

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
      vars:
        evidence_facts: "{{ {'outcome': 'switched, not verified'} if drill_missing_credentials else {} }}"
