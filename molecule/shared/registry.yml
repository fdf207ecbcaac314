---
- name: Prepare a registry with TLS and a password
  hosts: instance
  gather_facts: false
  become: true
  pre_tasks:
    - name: Install the base packages
      ansible.builtin.import_role:
        name: baseline
        tasks_from: install
      vars:
        baseline_keeps_time: false

    - name: Create the CA
      ansible.builtin.import_role:
        name: pki
        tasks_from: ca
  roles: [pki, registry]
