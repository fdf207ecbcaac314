# Make a recovered region the standby of the active one.
#
# When to use: after dr_failover.yml, when the old region is healthy and the service should stay where it is; or after
#   dr_failback.yml stopped in its last steps. Until then there is no standby, and losing the active region loses the
#   data.
# When not to use: the service should move back now (dr_failback.yml does both), or any host in either region is down.
# Impact: none.
# Duration: half a minute, plus a full resync of the region's nodes.
# Rollback: dr_failover.yml
# Command: holdfast-deploy run dr_follow -i INVENTORY -e to=east -e 'reason="east has power again"'
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      to:
        type: region
        required: true
        help: the region that becomes the standby
      replay:
        type: keyword
        choices: [safe, none]
        help: "write unreplicated writes back where the key has not changed since, or write none back"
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
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

    - name: Wait for the workers of an interrupted switchover
      ansible.builtin.import_role:
        name: region
        tasks_from: switchover_idle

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
        drill_route_required: edges
      when: replay | default('') == 'safe'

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
        serving_region: "{{ region }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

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
          - "{{ region_other }} stays active"

# After an automatic failover or an interrupted switchover, DNS still records the old region. With the rfc2136 provider,
# clients are sent to the old region until this play has run.
- name: "4 Prepare: record the active region in DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars:
    dns_failover_region: "{{ hostvars.localhost.serving_region }}"
    dns_failover_epoch: "{{ hostvars.localhost.serving_epoch }}"
  tasks:
    - name: Skip name servers that are down
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: reach

    - name: Point the DNS records at the active region
      ansible.builtin.include_role:
        name: dns_failover
        tasks_from: point
      when: dns_failover_observed.region == to

- name: "4 Prepare: export unreplicated writes"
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

- name: "5 Switch: start replication"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record

    - name: Resync the nodes as replicas, one at a time
      ansible.builtin.import_role:
        name: redis_node
        tasks_from: follow

- name: "6 Verify: check replication"
  hosts: region_{{ to | default('') }}
  become: true
  tasks:
    - name: Check that the replicas have caught up
      ansible.builtin.import_role:
        name: region
        tasks_from: plan
      vars:
        region_planned: true
      when: not ansible_check_mode

- name: "7 Release: reset the witness"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  tasks:
    - name: End the claim of an automatic failover
      ansible.builtin.include_role:
        name: region
        tasks_from: auto_reset
      when: witness_wanted | bool and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: End the silence that a drill left on this region
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: expire
      vars:
        monitoring_silenced: ["{{ to }}"]

    - name: Remove the keys of drills, now that nothing is left to replay
      ansible.builtin.include_role:
        name: drill
        tasks_from: remove_keys
      vars:
        asked_edge: >-  # noqa: var-naming[no-role-prefix] - for drill_urls
          {{ (public_edges[hostvars.localhost.serving_region] | first).address }}

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
