---
- name: Run one entry point of the scenario's role
  hosts: instance
  gather_facts: false
  become: true
  tasks:
    - name: Run the entry point
      ansible.builtin.include_role:
        name: "{{ molecule_scenario_directory | basename }}"
        tasks_from: "{{ entry_point }}"
