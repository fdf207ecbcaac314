---
- name: Create the scenario's host
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Create the container, its network and its keys
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, holdfast_cli.dev.role_host, create]
        chdir: "{{ playbook_dir }}/../../cli"
      changed_when: true
