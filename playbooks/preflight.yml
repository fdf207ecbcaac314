# Changes nothing. An invalid variable on any host stops the whole run; an unreachable host is reported and skipped.
- name: Show the topology
  hosts: zones:operations:all[0]  # all[0] makes the play run, and report the error, if the inventory has neither group
  gather_facts: false
  tags: always
  vars_files: [vars/shape.yml]
  tasks:
    - name: Show hosts, services and risks
      ansible.builtin.debug:
        msg: "{{ shape_lines }}"
      run_once: true

- name: Check the inventory
  hosts: zones:operations
  gather_facts: false
  any_errors_fatal: true
  tags: always
  vars_files: [vars/shape.yml]
  tasks:
    - name: Check the backup credentials
      ansible.builtin.assert:
        that: backup_keys_missing | length == 0
        fail_msg: >-
          backup_access needs {{ backup_keys_missing | join(' and ') }}. Run holdfast-deploy site in a terminal to be
          prompted for them, or add them to the vault: ansible-vault edit {{ inventory_dir }}/group_vars/all/vault.yml
        quiet: true

    - name: Check that no remote server is named localhost
      ansible.builtin.assert:
        that: >-
          inventory_hostname not in ['localhost', '127.0.0.1', '::1']
          or hostvars[inventory_hostname].ansible_connection | default('') == 'local'
        fail_msg: >-
          A remote server is named {{ inventory_hostname }}, so the control machine's tasks, which handle the CA key and
          the vault, would run on it. Rename it in the inventory.
        quiet: true

- name: Connect to the hosts
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Gather facts
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", "distribution", "pkg_mgr", "platform", "python", "service_mgr"]

- name: Check all hosts
  hosts: zones:operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  vars_files: [vars/reached.yml]
  roles: [_common]
  tasks:
    - name: Check the variables' types
      ansible.builtin.import_tasks: tasks/check_types.yml
    - name: Check the certificate settings
      ansible.builtin.import_tasks: tasks/check_certificates.yml
    - name: Check that the checkout is current
      ansible.builtin.import_role:
        name: evidence
        tasks_from: checkout
    - name: Run preflight checks for baseline
      ansible.builtin.import_role:
        name: baseline
        tasks_from: preflight
    - name: Check the CPU architectures
      ansible.builtin.import_tasks: tasks/check_architectures.yml
    - name: Run preflight checks for firewall
      ansible.builtin.import_role:
        name: firewall
        tasks_from: preflight
    - name: Compare the service's settings with the deployed ones
      ansible.builtin.import_role:
        name: safeguards
        tasks_from: preflight
        rolespec_validate: false
    - name: Compare the firewall's rules with the deployed ones
      ansible.builtin.import_role:
        name: firewall
        tasks_from: compare
        rolespec_validate: false
    - name: Run preflight checks for network
      ansible.builtin.import_role:
        name: network
        tasks_from: preflight
    - name: Run preflight checks for docker_engine
      ansible.builtin.import_role:
        name: docker_engine
        tasks_from: preflight
    - name: Run preflight checks for pki
      ansible.builtin.import_role:
        name: pki
        tasks_from: preflight
    - name: Check that no runbook is running
      ansible.builtin.import_role:
        name: evidence
        tasks_from: idle
    - name: Run preflight checks for logs
      ansible.builtin.import_role:
        name: logs
        tasks_from: preflight
    - name: Run preflight checks for audit
      ansible.builtin.import_role:
        name: audit
        tasks_from: preflight
    - name: Run preflight checks for exporters
      ansible.builtin.include_role:
        name: exporters
        tasks_from: preflight
      when: exporters_monitors | length > 0
    - name: Run preflight checks for monitoring
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: preflight
      when: inventory_hostname in monitors_there

- name: Check the operations hosts
  hosts: operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Run preflight checks for registry
      ansible.builtin.import_role:
        name: registry
        tasks_from: preflight
    - name: Run preflight checks for witness
      ansible.builtin.include_role:
        name: witness
        tasks_from: preflight
      when: witness_here
    - name: Run preflight checks for the backup server
      ansible.builtin.include_role:
        name: backup
        tasks_from: server_preflight
      when: backup_wanted | bool

- name: Check the name servers
  hosts: name_servers
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Run preflight checks for dns_failover
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: preflight

- name: Check the zones
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Compare the inventory's regions with the deployed nodes
      ansible.builtin.import_role:
        name: region
        tasks_from: recorded
    - name: Run preflight checks for redis_node
      ansible.builtin.import_role:
        name: redis_node
        tasks_from: preflight
    - name: Run preflight checks for app
      ansible.builtin.import_role:
        name: app
        tasks_from: preflight
    - name: Run preflight checks for edge
      ansible.builtin.import_role:
        name: edge
        tasks_from: preflight
    - name: Run preflight checks for backup
      ansible.builtin.include_role:
        name: backup
        tasks_from: preflight
      when: backup_wanted | bool

- name: Finish preflight
  hosts: zones:operations
  gather_facts: false
  tags: always
  tasks:
    - name: Record that preflight passed
      ansible.builtin.set_fact:
        preflight_passed: true
