# Roll back to an earlier version of the service and its settings. The hosts still have the image, so nothing is built.
#
# When to use: a new version or new settings made things worse for clients. During a rollout, deploy.yml rolls back by
#   itself.
# When not to use: something broke without a change (`sudo holdfast health`), or data is wrong (restore_region.yml).
# Impact: none. Each zone briefly runs with one instance fewer per mode.
# Duration: 2 minutes for three zones.
# Rollback: deploy.yml (with to=<the version you left>)
# Command: holdfast-deploy run roll_back -i INVENTORY -e to=previous -e 'reason="writes fail since the new release"'
#
# Redis nodes and secrets are unchanged, and no pending edit of the inventory is applied. If settings were rolled back,
# update the inventory to match: until then, playbooks refuse to run with the rolled-back settings. On data format 2,
# versions that predate it are refused. While the state backend is on, so are those without it.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      needs_current_checkout: true
    runbook_arguments:
      to:
        type: version
        choices: [previous]
        required: true
        help: "the previous version, or one in versions.lock.yml such as 3f2a91c2-5b1e0c"
      rollout_hosts_at_once:
        metavar: <number>
        help: 1 rolls back one zone at a time
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ evidence_current_run.given | default([]) | select('match', '(app|edge)_') | length == 0 }}"
            say: >-
              {{ evidence_current_run.given | default([]) | select('match', '(app|edge)_') | join(', ') }} cannot be set
              with -e, because the version has its own settings. Omit it.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: select the version"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Read the running version
      ansible.builtin.import_role:
        name: versions
        tasks_from: look

    - name: Read the deployed nodes, regions and witness
      ansible.builtin.import_role:
        name: app
        tasks_from: layout

    - name: Select the target version
      ansible.builtin.import_role:
        name: versions
        tasks_from: choose

    - name: Give the roles its images and settings, and keep the rest as it is deployed
      ansible.builtin.set_fact:
        "{{ item.key }}": "{{ item.value }}"
      loop: >-
        {{ app_layout.variables | combine(versions_requested | versions_values(inventory_hostname)) | dict2items }}

    - name: Show what would change
      ansible.builtin.import_role:
        name: versions
        tasks_from: plan

- name: "3 Confirm: show the plan"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    # Do not prompt: passing -e to=... counts as confirmation.
    - name: Show the plan
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ to | string }}"
        evidence_confirmed: "{{ to | string }}"
        evidence_plan: ["Roll back to {{ versions_target.version }}: one zone per region first, then two at a time"]

- name: "4 Prepare: pull images"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Pull the images
      ansible.builtin.include_role:
        name: versions
        tasks_from: fetch
      when: versions_rollout_needed and not ansible_check_mode

    - name: Check the image against automatic failover
      ansible.builtin.include_role:
        name: app
        tasks_from: leases
      when: app_witness != '' and versions_rollout_needed and not ansible_check_mode

- name: "5 Switch: record the rollback"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Renew the lock and record the versions
      ansible.builtin.import_role:
        name: evidence
        tasks_from: record
      vars:
        evidence_facts:
          from_version: "{{ versions_source }}"
          to_version: "{{ versions_target }}"

    # Do this first, so that no playbook redeploys the bad version even if this run is interrupted.
    - name: Mark the current version as rolled back
      ansible.builtin.include_role:
        name: versions
        tasks_from: leave
      vars:
        versions_running: "{{ versions_source }}"
        versions_why: "{{ reason }}"
      when: versions_rollout_needed and versions_source != versions_target and not ansible_check_mode

    - name: Record the deployed images
      ansible.builtin.include_role:
        name: images
        tasks_from: record
      vars:
        images_recorded: "{{ versions_target }}"
      when: versions_rollout_needed and not ansible_check_mode

    - name: Record the checkout with its lock files
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed

# One zone as a canary, then two at a time. The regions proceed in parallel, so the active one never waits for the
# standby.
- name: "5 Switch: roll back the zones"
  hosts: "{{ batches | flatten or 'zones' }}"
  become: true
  serial: "{{ rollout_hosts_at_once | default(batches | map('length') | list or 1) }}"
  any_errors_fatal: true
  vars:
    batches: >-
      {{ groups.zones | rollback_batches(groups.zones | map('extract', hostvars, 'region'))
      if hostvars is defined and ansible_limit is undefined else [] }}
  tasks:
    - name: Replace the app instances
      ansible.builtin.include_role:
        name: app
        tasks_from: change_version
      when: "'app' in versions_outdated_images and not ansible_check_mode"

    - name: Replace the edge
      ansible.builtin.include_role:
        name: edge
        tasks_from: change_image
      when: "'edge' in versions_outdated_images and not ansible_check_mode"

    - name: Wait for all instances to be ready
      ansible.builtin.include_role:
        name: app
        tasks_from: ready
      when: versions_outdated_images | length > 0 and not ansible_check_mode

- name: "6 Verify: test as a client"
  hosts: zones
  become: true
  any_errors_fatal: true
  vars:
    next_step: >-
      run `sudo holdfast health`; every zone is already rolled back, so repeating to=previous would go back one more
      version
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client
      when: versions_rollout_needed

    - name: Record the running version
      ansible.builtin.include_role:
        name: versions
        tasks_from: record
      vars:
        versions_running: "{{ versions_target }}"
      when: versions_rollout_needed and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
