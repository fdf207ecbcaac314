# --limit NAME -e verb=isolate|rejoin
- name: Isolate or rejoin the host
  hosts: zones
  gather_facts: false
  become: true
  tasks:
    - name: Run the firewall entry point
      ansible.builtin.include_role:
        name: firewall
        tasks_from: "{{ verb | default('rejoin') }}"
