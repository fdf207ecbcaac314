---
- name: Clean up the Compose quick start
  hosts: operations
  gather_facts: false
  become: true
  tasks:
    - name: Stop the containers and remove their data
      ansible.builtin.command: docker compose down --volumes --remove-orphans --rmi local
      args:
        chdir: /srv/try/app
        removes: /srv/try/app/compose.yaml

    - name: Remove the files
      ansible.builtin.file:
        path: /srv/try
        state: absent
