---
- name: Converge
  hosts: instance
  gather_facts: false
  become: true
  pre_tasks:
    - name: Create the CA
      ansible.builtin.import_role:
        name: pki
        tasks_from: ca
  roles: [pki]
