# Runs on the operations host. Backs up the inventory for `holdfast-deploy fetch-inventory`. These snapshots are small,
# and never pruned.
- name: Check whether the inventory can be backed up
  ansible.builtin.set_fact:
    __backup_obstacle: "{{ lookup('recovery_kit', 'obstacle') }}"

- name: Back up the inventory
  when: not __backup_obstacle and not ansible_check_mode
  vars:
    __backup_repository_url: "{{ __backup_repository_base }}/_inventory"
    __backup_access_directory: /etc/holdfast/backup_inventory/restic
  block:
    - name: Set up access to the inventory's repository
      ansible.builtin.import_tasks: connect.yml

    - name: Create the inventory's repository
      ansible.builtin.import_tasks: repository.yml

    - name: Read the digests of the stored inventory
      ansible.builtin.command:
        argv: "{{ __backup_restic + ['--no-lock', 'snapshots', '--json', '--latest=1'] }}"
      register: __backup_inventories
      changed_when: false

    - name: Upload the inventory, encrypted with the vault password
      ansible.builtin.command:
        argv: >-
          {{ __backup_restic + ['backup', '--host=holdfast', '--tag=' ~ __backup_digests | join(','), '--stdin',
          '--stdin-filename=inventory.vault'] }}
        stdin: "{{ lookup('recovery_kit', 'archive') }}"
      vars:
        __backup_digests: "{{ lookup('recovery_kit', 'digests') }}"
      changed_when: true
      when: >-
        __backup_inventories.stdout | from_json | map(attribute='tags', default=[]) | flatten | sort != __backup_digests
        | sort
