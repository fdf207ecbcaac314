---
- name: Create the lab's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Check whether a lab already exists
      ansible.builtin.command:
        argv: ["{{ project }}/bin/lab", status, --json]
      register: before
      changed_when: false
      failed_when: before.rc not in [0, 1]

    - name: Create the hosts
      ansible.builtin.command:
        argv: ["{{ project }}/bin/lab", create]
      changed_when: before.rc == 1

    - name: Mark the lab for removal after the tests
      ansible.builtin.copy:
        content: ""
        dest: "{{ project }}/.lab/made_by_tests"
        mode: "0600"
      when: before.rc == 1
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
