---
- name: Converge
  hosts: instance
  gather_facts: false
  become: true
  roles: [docker_engine]
