---
- name: Prepare
  hosts: instance
  gather_facts: false
  become: true
  tasks:
    - name: Install the base packages
      ansible.builtin.import_role:
        name: baseline
        tasks_from: install
      vars:
        baseline_keeps_time: false
