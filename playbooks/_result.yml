# Ends site.yml.
- name: Check the result
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [inspection]
  tasks:
    - name: Check that every host is repaired, and that every zone serves
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: serving
        rolespec_validate: false
      when: not ansible_check_mode
