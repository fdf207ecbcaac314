# Ends a playbook that no other imports. The others release their lock at exit, which takes a few seconds longer.
- name: Release the deployment lock
  hosts: zones:operations
  gather_facts: false
  become: true
  ignore_unreachable: true
  tags: always
  tasks:
    - name: Release the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: unlock_deployment
        rolespec_validate: false
