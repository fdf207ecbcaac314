---
- name: Test check mode on empty hosts
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Run site.yml in check mode on one zone and the operations host
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python | dirname }}/ansible-playbook"
          - playbooks/site.yml
          - --inventory=inventories/lab
          - --check
          - --limit=lab-c1,lab-ops1
          - --extra-vars=region_active=east
        chdir: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
      changed_when: false
