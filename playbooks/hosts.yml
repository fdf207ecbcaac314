- name: The private CA exists on the control machine
  hosts: zones:operations
  connection: local
  gather_facts: false
  tags: [pki, docker_engine]
  vars:
    # As variables, because those of the inventory win over keywords.
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Create the CA
      ansible.builtin.import_role: {name: pki, tasks_from: ca}
      run_once: true

- name: Every host has its settings, its certificates and the Docker Engine
  hosts: zones:operations
  gather_facts: false
  become: true
  vars_files: [vars/reached.yml]
  roles:
    - {role: baseline, tags: [baseline]}
    - {role: firewall, tags: [firewall]}
    - {role: pki, tags: [pki]}
    - {role: docker_engine, tags: [docker_engine]}
    - {role: logs, tags: [logs]}
    - {role: audit, tags: [audit]}

- name: Audit logs of all hosts are collected on monitors, where there are any
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [logs]
  tasks:
    - name: Collect them here
      ansible.builtin.include_role:
        name: logs
        tasks_from: collect
        apply: {tags: [logs]}
      when: inventory_hostname in monitors_there
