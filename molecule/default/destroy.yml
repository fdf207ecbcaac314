---
- name: Remove the lab if the tests created it
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Remove the lab
      ansible.builtin.command:
        argv: ["{{ project }}/bin/lab", down]
      changed_when: true
      when: (project ~ '/.lab/made_by_tests') is file
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
