# Roll out a new version: a canary first, then its zone, then the other zones. A version that is worse for clients is
#   rolled back automatically.
#
# When to use: playbooks/images.yml has built new images, or the service's settings in the inventory have changed.
# When not to use: for a first deployment, new nodes or hosts, or changed secrets (playbooks/site.yml).
# Impact: none. A bad version fails some requests on the canary until it is rolled back.
# Duration: 4 minutes for three zones.
# Rollback: roll_back.yml
# Command: holdfast-deploy run deploy -i INVENTORY -e 'reason="the new release"'
#
# Redis nodes keep their image, because an older Redis may be unable to read a newer one's files. playbooks/zones.yml
# upgrades them.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      to:
        type: version
        choices: [previous]
        help: "a version in versions.lock.yml, such as 3f2a91c2-5b1e0c (default: what images.yml recorded)"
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
              with -e: it could not be rolled back, and the next playbook would undo it. Set it in the inventory.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: plan the rollout"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      vars:
        drill_route_required: edges

    - name: Check that the inventory matches the deployed regions
      ansible.builtin.import_role:
        name: region
        tasks_from: recorded

    - name: Detect the active region
      ansible.builtin.import_role:
        name: redis_node
        tasks_from: observe

    # A group lists its hosts as their workers finish. One at a time keeps the inventory's order, with the canary first.
    - name: Group the hosts by region state
      ansible.builtin.group_by:
        key: "versions_{{ 'serving' if redis_node_roles.values() | unique == ['primary'] else 'standing_by' }}"
      throttle: 1

    - name: Read the running version
      ansible.builtin.import_role:
        name: versions
        tasks_from: look

    - name: Select the target version
      ansible.builtin.import_role:
        name: versions
        tasks_from: choose

    - name: Apply its images and settings to the roles
      ansible.builtin.set_fact:
        "{{ item.key }}": "{{ item.value }}"
      loop: "{{ versions_requested | versions_values(inventory_hostname) | dict2items if versions_requested else [] }}"

    - name: Show what would change
      ansible.builtin.import_role:
        name: versions
        tasks_from: plan

- name: "4 Prepare: pull images and measure the baseline"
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

    - name: Pull the images
      ansible.builtin.include_role:
        name: versions
        tasks_from: fetch
      when: versions_rollout_needed and not ansible_check_mode

    # A new version may use keys and commands that the running one does not.
    - name: Update the nodes' ACLs
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: users
      when: versions_rollout_needed and not ansible_check_mode

    - name: Measure the baseline as a client
      ansible.builtin.include_role:
        name: drill
        tasks_from: judge
      when: versions_rollout_needed and not ansible_check_mode

    - name: Record the running version
      ansible.builtin.include_role:
        name: versions
        tasks_from: record
      vars:
        versions_running: "{{ versions_source }}"
      when: versions_rollout_needed and not ansible_check_mode

    - name: Register the rollback of the version records
      ansible.builtin.include_role:
        name: evidence
        tasks_from: undo
      vars:
        evidence_undo:
          # This undo step runs last, to record the restored lock files. Otherwise other checkouts would be refused for
          # lacking changes that are never committed.
          - {role: evidence, tasks_from: deployed}
          - {role: images, tasks_from: record, vars: {images_recorded: "{{ versions_source }}"}}
          - {role: versions, tasks_from: leave, vars: {versions_running: "{{ versions_target }}"}}
      when: versions_rollout_needed and not ansible_check_mode

- name: "4 Prepare: roll out zone by zone"
  hosts: versions_serving:versions_standing_by
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    gets_app: "{{ 'app' in versions_outdated_images and not ansible_check_mode }}"
    gets_edge: "{{ 'edge' in versions_outdated_images and not ansible_check_mode }}"
    is_first: "{{ inventory_hostname == versions_canary_host }}"
    is_asked: "{{ inventory_hostname in groups.versions_serving }}"
    drill_changed: >-
      {{ groups.versions_serving[:groups.versions_serving.index(inventory_hostname) + 1]
      | map('extract', hostvars, 'zone') | list }}
    zone_before: "{{ {'preflight_passed': true} | combine(versions_source | versions_values(inventory_hostname)) }}"
    preflight_passed: true
  tasks:
    - name: Register the rollback of this zone
      ansible.builtin.include_role:
        name: evidence
        tasks_from: undo
      vars:
        evidence_undo:
          - {role: edge, tasks_from: main, serial: 1, vars: "{{ zone_before }}"}
          - {role: app, tasks_from: main, serial: 1, vars: "{{ zone_before }}"}
      when: gets_app or gets_edge

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: gets_app or gets_edge

    - name: Deploy one canary instance per mode
      ansible.builtin.include_role:
        name: app
      vars:
        app_only: &one [app_cp_1, app_ap_1]
      when: gets_app and is_first

    - name: Wait for the canaries to be ready
      ansible.builtin.include_role:
        name: app
        tasks_from: ready
      vars:
        app_only: *one
      when: gets_app and is_first

    - name: Compare the canaries with the baseline
      ansible.builtin.include_role:
        name: drill
        tasks_from: judge
      when: gets_app and is_first

    - name: Replace the zone's remaining instances
      ansible.builtin.include_role:
        name: app
      when: gets_app

    - name: Replace the edge
      ansible.builtin.include_role:
        name: edge
      when: gets_edge

    - name: Wait for all instances to be ready
      ansible.builtin.include_role:
        name: app
        tasks_from: ready
      when: gets_app or gets_edge

    - name: Compare the zone with the baseline and the other zones
      ansible.builtin.include_role:
        name: drill
        tasks_from: judge
      when: (gets_app or gets_edge) and is_asked

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: gets_app or gets_edge

- name: "6 Verify: test as a client"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client
      when: versions_rollout_needed

    - name: Check containers, logs and metrics
      ansible.builtin.include_role:
        name: app
        tasks_from: verify
      when: versions_rollout_needed and not ansible_check_mode

    - name: Record the new version
      ansible.builtin.include_role:
        name: versions
        tasks_from: record
      vars:
        versions_running: "{{ versions_target }}"
      when: versions_rollout_needed and not ansible_check_mode

    - name: Record the deployed images
      ansible.builtin.include_role:
        name: images
        tasks_from: record
      vars:
        images_recorded: "{{ versions_target }}"
      when: versions_rollout_needed and not ansible_check_mode

# A failure here must not roll the new version back, so it is only a warning.
- name: "8 Close: back up the inventory"
  hosts: operations[0]
  become: true
  ignore_unreachable: true
  tasks:
    - name: Store the inventory for the recovery kit
      when: backup_wanted | bool
      block:
        - name: Connect to the operations host
          ansible.builtin.ping:
          register: operations_ping

        - name: Check that it is reachable
          ansible.builtin.assert:
            that: operations_ping is reachable
            quiet: true

        - name: Back up the changed inventory
          ansible.builtin.include_role:
            name: backup
            tasks_from: inventory
      rescue:
        - name: Warn that the stored inventory is outdated
          ansible.builtin.debug:
            msg: >-
              WARNING: the inventory was not backed up. Once the repository is reachable, run holdfast-deploy backup
              -i INVENTORY.

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
