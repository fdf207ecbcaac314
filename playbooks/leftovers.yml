# Lists leftovers on the hosts that no longer belong to a node, with size and age. Removes only the entries you name,
# exactly as listed:
#   holdfast-deploy leftovers -i INVENTORY
#   holdfast-deploy leftovers -i INVENTORY -e '{"remove": ["lab-a1 directory /srv/holdfast/redis/db_g1.before-..."]}'
- name: List and remove leftovers
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that no runbook is running
      ansible.builtin.import_role:
        name: evidence
        tasks_from: idle

    - name: List leftovers and remove the named ones
      ansible.builtin.import_role:
        name: leftovers
