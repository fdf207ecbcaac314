---
- name: Prepare Docker with the Debian base image
  hosts: instance
  gather_facts: false
  become: true
  pre_tasks:
    - name: Create the CA
      ansible.builtin.import_role:
        name: pki
        tasks_from: ca
  roles: [docker_engine]
  tasks:
    - name: Copy the base image from this machine
      ansible.builtin.shell:
        cmd: >-
          set -o pipefail; docker save {{ instance_base_image }} | docker exec --interactive {{ instance_container }}
          docker load
        executable: /bin/bash
      delegate_to: localhost
      changed_when: true
