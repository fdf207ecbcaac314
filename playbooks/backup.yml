# With backup_wanted: backs up every node every few minutes and archives every host's audit log. The operations hosts
# prune and check the repositories and, with rest:, store them. Part of site.yml, which prepares the certificates,
# firewall port and Redis user. Run it alone to change only backup settings:
#   holdfast-deploy backup -i INVENTORY
- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml
  when: backup_wanted | bool

- name: Set up the backup repositories
  hosts: operations
  gather_facts: false
  become: true
  tags: [backup]
  tasks:
    - name: Check and record the checkout
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: backup_wanted | bool and not preflight_passed | default(false) | bool

    - name: Set up repository storage and maintenance
      ansible.builtin.include_role:
        name: backup
        tasks_from: server
        apply:
          tags: [backup]
      when: backup_wanted | bool

- name: Set up node backups
  hosts: zones
  gather_facts: false
  become: true
  tags: [backup]
  tasks:
    - name: Check that no recovery is unfinished
      ansible.builtin.import_role:
        name: recovery
        tasks_from: idle
      when: backup_wanted | bool

    - name: Schedule each node's backups
      ansible.builtin.include_role:
        name: backup
        apply:
          tags: [backup]
      when: backup_wanted | bool

- name: Set up audit log archiving
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [backup, logs]
  tasks:
    - name: Schedule the audit log archive
      ansible.builtin.include_role:
        name: logs
        tasks_from: archive
        apply:
          tags: [backup, logs]
      when: logs_archive_wanted | bool

- name: Back up the inventory
  hosts: operations[0]
  gather_facts: false
  become: true
  tags: [backup]
  tasks:
    - name: Store the inventory for the recovery kit
      ansible.builtin.include_role:
        name: backup
        tasks_from: inventory
        apply:
          tags: [backup]
      when: backup_wanted | bool
