# Part of hosts.yml. Finds, on all deployed hosts at once, the changes that could stop a host from serving. Then makes
# them on one host at a time, so that the roles that follow in parallel have only harmless ones left.
- name: Inspect the running hosts
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [inspection]
  tasks:
    - name: Inspect the host
      ansible.builtin.import_role:
        name: inspection
        rolespec_validate: false
      when: safeguards_is_deployed

    - name: List what was changed by hand
      ansible.builtin.debug:
        msg: "WARNING: {{ inventory_hostname }}: {{ inspection_found.differences | map(attribute='what') | join(' ') }}"
      when: inspection_found.differences | default([]) | length > 0

- name: Compare the kernel settings
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [baseline]
  tasks:
    - name: Compare the kernel settings
      ansible.builtin.import_role:
        name: baseline
        tasks_from: compare
        rolespec_validate: false
      when: &compares safeguards_is_deployed and not ansible_check_mode

- name: Compare Docker's configuration
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [docker_engine]
  vars_files: [vars/reached.yml]
  tasks:
    - name: Compare Docker's configuration
      ansible.builtin.import_role:
        name: docker_engine
        tasks_from: compare
        rolespec_validate: false
      when: *compares

- name: Compare the certificates
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [pki]
  tasks:
    - name: Compare the certificates
      ansible.builtin.import_role:
        name: pki
        tasks_from: compare
        rolespec_validate: false
      when:
        - *compares
        # Hosts with different CAs do not trust each other, so all must get a new one together.
        - not pki_accepts_new_ca | bool

- name: Select the hosts that must change
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Note whether the host has a pending or an unverified change
      ansible.builtin.set_fact:
        host_pending: "{{ not ansible_check_mode and reasons is any }}"
      vars:
        reasons:
          - "{{ inspection_found.differences | default([]) | length > 0 }}"
          - "{{ baseline_kernel_outdated | default(false) }}"
          - "{{ docker_engine_outdated | default(false) }}"
          - "{{ pki_outdated | default(false) }}"
          - "{{ 'host' in safeguards_unverified_steps }}"

    - name: Check the zones if any host has one
      ansible.builtin.include_tasks: tasks/order_hosts.yml
      vars:
        pending_hosts: >-
          {{ ansible_play_hosts | map('extract', hostvars) | selectattr('host_pending')
             | map(attribute='inventory_hostname') }}
      when: pending_hosts | length > 0

- name: Repair and change one host at a time
  hosts: "{{ hostvars.localhost.rollout_hosts | default(['!all']) }}"
  gather_facts: false
  become: true
  serial: "{{ rollout_hosts_at_once | default(1) }}"
  any_errors_fatal: true
  tags: always
  vars:
    safeguards_step: host
    safeguards_connections: "{{ reached_from_zones }}"
  tasks:
    - name: Change the host, and check it
      ansible.builtin.include_tasks: tasks/change_host.yml
      when: host_pending
