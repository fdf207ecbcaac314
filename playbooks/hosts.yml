- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml

- name: Record the checkout
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Check and record the checkout
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed

- name: Compare the change with the running hosts
  hosts: zones:operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Run the checks that site runs in its preflight
      when: safeguards_is_deployed is undefined
      block:
        - name: Validate the firewall's settings
          ansible.builtin.include_role:
            name: firewall
            tasks_from: preflight

        - name: Compare the firewall's rules
          ansible.builtin.include_role:
            name: firewall
            tasks_from: compare
            rolespec_validate: false

    # Keep this out of the block. Its condition would apply to each of the role's tasks, and one sets the variable.
    - name: Compare the service's settings
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: preflight
        rolespec_validate: false
      when: safeguards_is_deployed is undefined

- name: Create the private CA
  hosts: zones:operations
  connection: local
  gather_facts: false
  tags: [pki, docker_engine]
  vars:
    # Set as variables, because inventory variables would override play keywords.
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Create the keys on the control machine
      ansible.builtin.import_tasks: tasks/create_keys.yml

- name: Repair and change the deployed hosts
  ansible.builtin.import_playbook: _deployed_hosts.yml

- name: Configure the OS and prepare the firewall
  hosts: zones:operations
  gather_facts: false
  become: true
  roles:
    - {role: baseline, tags: [baseline]}
  post_tasks:
    - name: Prepare the firewall
      tags: [firewall]
      block:
        - name: Write the rules
          ansible.builtin.import_role:
            name: firewall
            tasks_from: prepare
            rolespec_validate: false

        - name: Apply them at once on new hosts
          ansible.builtin.include_role:
            name: firewall
            tasks_from: switch
            rolespec_validate: false
          when: firewall_outdated and not safeguards_is_deployed

        - name: Check the zones if any has outdated rules
          ansible.builtin.include_tasks: tasks/order_hosts.yml
          vars:
            pending_hosts: >-
              {{ ansible_play_hosts | map('extract', hostvars) | selectattr('firewall_outdated')
                 | map(attribute='inventory_hostname') }}
          when: pending_hosts | length > 0

- name: Change the firewall on one host at a time
  hosts: "{{ hostvars.localhost.rollout_hosts | default(['!all']) }}"
  gather_facts: false
  become: true
  serial: "{{ rollout_hosts_at_once | default(1) }}"
  tags: [firewall]
  tasks:
    - name: Try the new rules
      ansible.builtin.include_tasks: tasks/switch_firewall.yml
      when: firewall_outdated and not ansible_check_mode

- name: Configure the certificates, Docker and the audit log
  hosts: zones:operations
  gather_facts: false
  become: true
  vars_files: [vars/reached.yml]
  roles:
    - {role: network, tags: [firewall]}
    - {role: pki, tags: [pki]}
    - {role: docker_engine, tags: [docker_engine]}
    - {role: logs, tags: [logs]}
    - {role: audit, tags: [audit]}
  post_tasks:
    - name: Prepare for reboots and power cuts
      ansible.builtin.import_role:
        name: upkeep
        tasks_from: boot
      tags: [docker_engine]

    - name: Record the checkout with its CA and known hosts
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed
        rolespec_validate: false
      tags: always

- name: Prepare the edges for ACME
  hosts: zones
  gather_facts: false
  become: true
  tags: [pki]
  tasks:
    - name: Install the edges' key for ACME
      ansible.builtin.include_role:
        name: acme
        tasks_from: edge
        apply:
          tags: [pki]
      when: acme_names | length > 0

- name: Set up audit log collection
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [logs]
  tasks:
    - name: Install the log collector on monitors
      ansible.builtin.include_role:
        name: logs
        tasks_from: collect
        apply:
          tags: [logs]
      when: inventory_hostname in monitors_there
