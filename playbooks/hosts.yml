- name: Record the checkout
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Check and record the checkout
      ansible.builtin.import_role: {name: evidence, tasks_from: deployed}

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
    - name: Create the CA
      ansible.builtin.import_role: {name: pki, tasks_from: ca}
      run_once: true

    - name: Create the edges' key for ACME
      ansible.builtin.include_role: {name: acme, tasks_from: key, apply: {run_once: true, tags: [pki]}}
      when: acme_names | length > 0

- name: Configure the hosts, certificates and Docker
  hosts: zones:operations
  gather_facts: false
  become: true
  vars_files: [vars/reached.yml]
  roles:
    - {role: baseline, tags: [baseline]}
    - {role: firewall, tags: [firewall]}
    - {role: network, tags: [firewall]}
    - {role: pki, tags: [pki]}
    - {role: docker_engine, tags: [docker_engine]}
    - {role: logs, tags: [logs]}
    - {role: audit, tags: [audit]}
  post_tasks:
    - name: Record the checkout with its CA and known hosts
      ansible.builtin.import_role: {name: evidence, tasks_from: deployed}
      tags: always

- name: Prepare the edges for ACME
  hosts: zones
  gather_facts: false
  become: true
  tags: [pki]
  tasks:
    - name: Install the edges' key for ACME
      ansible.builtin.include_role: {name: acme, tasks_from: edge, apply: {tags: [pki]}}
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
        apply: {tags: [logs]}
      when: inventory_hostname in monitors_there
