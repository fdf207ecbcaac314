---
- name: Destroy the scenario's host
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Destroy the container, its network and its keys
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, holdfast_cli.dev.role_host, destroy]
        chdir: "{{ playbook_dir }}/../../cli"
      changed_when: true
