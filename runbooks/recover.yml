# Recover from nothing: bring the service back on empty hosts from the backup repository, with its data, tokens and CA.
#
# When to use: no region has its data any more. If the inventory is lost too, get it first with
#   `holdfast-deploy fetch-inventory`.
# When not to use: the standby survived (dr_failover.yml), only some hosts are lost (replace_host.yml), or the hosts run
#   but the data is wrong (restore_region.yml).
# Impact: writes after the last backup are lost. The edges start only once the data is back. No backup is changed.
# Duration: a first deployment plus a few minutes, and the time to download and load the data.
# Rollback: restore_region.yml (with restore_from=repository: restores an earlier time, once the service runs)
# Command: holdfast-deploy run recover -i INVENTORY -e 'reason="the provider closed our account"'
#
# The hosts must keep their names; their addresses and SSH keys may change. The control machine needs restic. Repeat the
# command to resume an interrupted run. --accept-host-keys trusts the new hosts' SSH keys without asking.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      emergency: true
      applies_inventory: true
    runbook_arguments:
      to:
        type: timestamp
        choices: [newest]
        help: "the point in time to restore (default: the newest backups)"
      without:
        metavar: "<node or host>,..."
        help: ignore missing or damaged backups; the other nodes refill these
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

# Every host must respond: an unreachable one may still have data and be serving it.
- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: inspect the hosts"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Find out whether the hosts are empty
      ansible.builtin.import_role:
        name: recovery

- name: "2 Preflight: check the backups"
  hosts: operations[0]
  any_errors_fatal: true
  vars: &recovery
    recovery_access: "{{ lookup('recovery_kit', 'access') }}"
    recovery_regions: "{{ regions }}"
    recovery_to: "{{ to | default('newest', true) | utc_timestamp }}"
    recovery_without: "{{ without | default('') }}"
    recovery_hosts: "{{ groups.zones | map('extract', hostvars, 'recovery_host_state') | list }}"
    recovery_plan: "{{ hostvars[groups.operations | first].recovery_planned }}"
    restores: "{{ not recovery_plan.activated and not ansible_check_mode }}"
    own_nodes: "{{ restore_host_nodes | map(attribute='name') if region == recovery_plan.region else [] }}"
    restore_from: repository
  tasks:
    - name: Plan the recovery
      ansible.builtin.import_role:
        name: recovery
        tasks_from: plan

- name: "2 Preflight: check the inventory"
  ansible.builtin.import_playbook: ../playbooks/preflight.yml

- name: "3 Confirm: review the plan"
  hosts: *all
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ recovery_plan.region }}"
        evidence_plan: "{{ recovery_plan.lines }}"

- name: "4 Prepare: mark the recovery as started"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Record the plan on the hosts
      ansible.builtin.include_role:
        name: recovery
        tasks_from: record
      when: not ansible_check_mode

- name: "4 Prepare: restore the public certificate"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Restore the certificate from the backups
      ansible.builtin.include_role:
        name: acme
        tasks_from: restore
      vars:
        acme_restored_chain: "{{ recovery_plan.certificate }}"
      when: restores | bool and acme_orders_here | bool and recovery_plan.certificate != ''

- name: "4 Prepare: set up the hosts"
  ansible.builtin.import_playbook: ../playbooks/hosts.yml
  when: not ansible_check_mode

- name: "4 Prepare: renew the lock after host setup"
  hosts: *all
  become: true
  tasks:
    - &renew
      name: Renew the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: renew

- name: "4 Prepare: connect to the repository"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Download the repository's index while the images are built
      ansible.builtin.include_role:
        name: backup
        tasks_from: prefetch
      when: restores | bool and own_nodes | length > 0

- name: "4 Prepare: images"
  ansible.builtin.import_playbook: ../playbooks/images.yml
  vars:  # build even rolled-back sources: the earlier version's image was lost with the hosts
    images_left: []
  when: not ansible_check_mode

- name: "4 Prepare: start empty nodes and stage the backups"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - *renew

    - name: Start the nodes
      ansible.builtin.include_role:
        name: redis_node
      vars:
        # the role's variables derive from it
        region_active: "{{ recovery_plan.region }}"  # noqa: var-naming[no-role-prefix]
        # an interrupted restore may have left a node without a data directory
        redis_node_replace_lost: "{{ own_nodes }}"
      when: restores | bool

    - name: Install the restore tools
      ansible.builtin.include_role:
        name: recovery
        tasks_from: tools
      when: restores | bool and own_nodes | length > 0

    - name: Stage the restored data
      vars:
        restore_nodes: "{{ own_nodes | intersect(recovery_plan.restored) }}"
        restore_to: "{{ recovery_plan.to }}"
      when: restores | bool and restore_nodes | length > 0
      block:
        - name: Find the backups
          ansible.builtin.include_role:
            name: restore
            tasks_from: find

        - name: Download the backups and build the data directories
          ansible.builtin.include_role:
            name: restore
            tasks_from: make

    # An earlier run may have restored data to the nodes that this run leaves out.
    - name: Stage empty data for the nodes that are left out
      vars:
        restore_nodes: "{{ own_nodes | intersect(recovery_plan.emptied) }}"
        restore_to: nothing
      when: restores | bool and restore_nodes | length > 0
      block:
        - name: Check the nodes that are left out
          ansible.builtin.include_role:
            name: restore
            tasks_from: find

        - name: Build their empty data directories
          ansible.builtin.include_role:
            name: restore
            tasks_from: make

- name: "4 Prepare: check that the old hosts are gone"
  hosts: operations[0]
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Check that no new backup has arrived
      ansible.builtin.include_role:
        name: recovery
        tasks_from: quiet
      when: restores | bool

- name: "5 Switch: restore the data"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Renew the lock and record the plan
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          plan: "{{ recovery_plan }}"

    - name: Swap in the staged data
      ansible.builtin.include_role:
        name: restore
        tasks_from: swap
      vars:
        restore_nodes: "{{ own_nodes }}"
      when: restores | bool and own_nodes | length > 0

    - name: Activate the region
      ansible.builtin.include_role:
        name: recovery
        tasks_from: adopt
      when: restores | bool and own_nodes | length > 0

    # Clients may write from the next play on, so a second run must not restore again.
    - name: Record that the region is active
      ansible.builtin.include_role:
        name: recovery
        tasks_from: record
      vars:
        recovery_activated: true
      when: restores | bool

- name: "5 Switch: start the service"
  ansible.builtin.import_playbook: ../playbooks/zones.yml
  vars:
    rollout_hosts_at_once: 100%
  when: not ansible_check_mode

- name: "5 Switch: name servers"
  ansible.builtin.import_playbook: ../playbooks/names.yml
  when: not ansible_check_mode

- name: "5 Switch: DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - name: Point the DNS records at the region
      ansible.builtin.include_role:
        name: dns_failover
        tasks_from: point
      vars:
        dns_failover_region: "{{ recovery_plan.region }}"
        dns_failover_epoch: "{{ recovery_plan.epoch }}"
      when: not ansible_check_mode

- name: "6 Verify: check clients and the standby"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars: *recovery
  tasks:
    - *renew

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client
      vars:
        # the edge to test if there is no domain
        region_active_at_first: "{{ recovery_plan.region }}"  # noqa: var-naming[no-role-prefix]

    - name: Wait until the standby has the restored data
      ansible.builtin.include_role:
        name: restore_region
        tasks_from: verify
      vars:
        restore_region_plan:
          adopt: "{{ recovery_plan.epoch }}"
          followers: "{{ recovery_plan.replicas }}"
          others: []
      when: own_nodes | length > 0

# Resume backups only now, so that unverified data is never added to the hosts' existing backups.
- name: "7 Release: resume backups"
  hosts: *all
  become: true
  tasks: [*renew]

- name: "7 Release: backups"
  ansible.builtin.import_playbook: ../playbooks/backup.yml
  when: not ansible_check_mode

- name: "7 Release: monitoring"
  ansible.builtin.import_playbook: ../playbooks/monitoring.yml
  when: not ansible_check_mode

# The earlier client test cannot detect a missing public certificate, because it also trusts the private CA. This check
# comes last, so that a failed ACME order does not hold up backups and monitoring.
- name: "7 Release: check the public certificate"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the edges have a publicly trusted certificate
      ansible.builtin.include_role:
        name: acme
        tasks_from: verify
      when: acme_names | length > 0 and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tasks:
    - name: Mark the recovery as finished
      ansible.builtin.import_role:
        name: recovery
        tasks_from: end

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
