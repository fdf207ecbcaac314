# Deploys one zone at a time, so that a bad change stops at the first, or all at once if no host has ever served.
# Override with -e rollout_hosts_at_once=N.
- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml

- name: Detect the active region
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Ask the nodes for the active region
      ansible.builtin.import_tasks: tasks/detect_active_region.yml

- name: Check the inventory's regions against the nodes
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Assert that the inventory matches the recorded regions
      ansible.builtin.include_role:
        name: region
        tasks_from: recorded
      when: not preflight_passed | default(false)

    - name: Check and record the checkout
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: not preflight_passed | default(false) | bool

- name: Check that empty hosts do not replace a deployment
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check that no recovery is unfinished
      ansible.builtin.import_role:
        name: recovery
        tasks_from: idle

    - name: Check that a new region has no backups yet
      ansible.builtin.include_role:
        name: backup
        tasks_from: unused
        apply:
          tags: always
      vars:
        backup_server_host: "{{ groups.operations | first }}"
        backup_server_directory: >-
          {{ hostvars[backup_server_host].backup_server_directory | default('/srv/holdfast/restic') }}
      when:
        - backup_wanted | bool and not ansible_check_mode and not redis_node_follows_at_first | bool
        - region_nodes | map(attribute='host') | difference(ansible_play_hosts) | length == 0
        - ansible_play_hosts | map('extract', hostvars, 'redis_node_unused') is all

- name: Check the zones before the change
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Compare the service's settings with the deployed ones
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: preflight
        rolespec_validate: false
      when: safeguards_is_deployed is undefined

    - name: Check and order the zones
      ansible.builtin.import_tasks: tasks/order_zones.yml

# Keep this play after the checks above. Otherwise empty hosts that fail them, and are then recovered from backups,
# would get a new deployment's data format.
- name: Detect the data format
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Detect and record the data format
      ansible.builtin.import_tasks: tasks/detect_data_format.yml

# Join new nodes before any other node restarts, because the quorum needs their votes during a restart. If no active
# region is known, all nodes are new.
- name: Join new nodes to the quorum
  hosts: zones
  gather_facts: false
  become: true
  serial: 1
  tags: [redis_node]
  tasks:
    - name: Add a non-voting node to the active region
      when:
        - region_active is defined or ansible_limit is defined
        - region == region_active | default(region) and not ansible_check_mode
        - redis_node_voting | length < redis_node_nodes | length
      block:
        - name: Start the node
          ansible.builtin.include_role:
            name: redis_node

        - name: Assign the node's identity
          ansible.builtin.include_role:
            name: app
            tasks_from: join

        - name: Repair the node and let it vote
          ansible.builtin.include_role:
            name: restore
            tasks_from: repair
          vars:
            restore_nodes: "{{ app_joined_nodes }}"
          when: app_joined_nodes | length > 0

- name: Deploy the Redis nodes
  hosts: &in_order "{{ hostvars.localhost.rollout_first | default([]) + ['zones'] }}"
  gather_facts: false
  become: true
  # Deploy in parallel only if every host reports that it is unused. One that is unreachable or excluded by --limit may
  # be serving.
  serial: &at_once >-
    {{ rollout_hosts_at_once | default('100%' if hostvars is defined and groups.zones | map('extract', hostvars)
                                                 | map(attribute='redis_node_unused', default=false) is all else 1) }}
  vars:
    safeguards_step: nodes
  pre_tasks:
    - name: Begin the step
      ansible.builtin.import_tasks: tasks/begin_step.yml
      when: not ansible_check_mode
      tags: [redis_node]
  roles:
    - {role: redis_node, tags: [redis_node]}
  post_tasks:
    - name: Check the zone before the next one changes
      ansible.builtin.import_role:
        name: safeguards
        tasks_from: end
        rolespec_validate: false
      when: not ansible_check_mode
      tags: [redis_node]

- name: Deploy the witness
  hosts: operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [witness]
  tasks:
    - name: Run preflight checks for witness
      ansible.builtin.include_role:
        name: witness
        tasks_from: preflight
        apply:
          tags: [witness]
      when: witness_here and not preflight_passed | default(false) | bool

    - name: Start the witness
      ansible.builtin.include_role:
        name: witness
        apply:
          tags: [witness]
      when: witness_here

- name: Bootstrap the active region
  hosts: zones
  gather_facts: false
  become: true
  tags: [app]
  tasks:
    # redis_node_roles is up to date: the first play read it, and it was read again on every host that started a node.
    - name: Assign identities to new nodes
      ansible.builtin.include_role:
        name: app
        tasks_from: bootstrap
      when: redis_node_roles.values() | unique == ['primary']

- name: Deploy the app instances and edges
  hosts: *in_order
  gather_facts: false
  become: true
  serial: *at_once
  vars:
    safeguards_step: service
  pre_tasks:
    - name: Begin the step
      ansible.builtin.import_tasks: tasks/begin_step.yml
      when: not ansible_check_mode
      tags: [app, edge]
  roles:
    - {role: app, tags: [app]}
    - {role: edge, tags: [edge]}
  post_tasks:
    - name: Check the zone before the next one changes
      ansible.builtin.import_role:
        name: safeguards
        tasks_from: end
        rolespec_validate: false
      when: not ansible_check_mode
      tags: [app, edge]

- name: Record the deployed version
  hosts: zones
  gather_facts: false
  become: true
  tags: [app, edge]
  tasks:
    - name: Record the version for rollback
      ansible.builtin.import_role:
        name: versions
        tasks_from: note
      # record the version only if all hosts run it; in check mode, new hosts have no Docker
      when: ansible_limit is not defined and not ansible_check_mode

    - name: Record the checkout with its version history
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed
        rolespec_validate: false
