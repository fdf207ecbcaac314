- name: Validate the point in time
  ansible.builtin.assert:
    that: >-
      backup_drill_to == 'newest'
      or backup_drill_to is match('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$')
    fail_msg: to is '{{ backup_drill_to }}'. Use a UTC time such as 2026-05-01T10:14:59Z, or newest.
    quiet: true

- name: List the available backups
  ansible.builtin.command: /usr/local/lib/holdfast/holdfast-backup-keep list
  register: __backup_list
  changed_when: false
  check_mode: false

- name: Assert that the requested backup exists
  ansible.builtin.assert:
    that: backup_drill_selection | length > 0
    fail_msg: >-
      There is no backup of node {{ backup_drill_node }} of host {{ backup_drill_host }} on {{ inventory_hostname }}.
      Available: {{ __backup_newest | map(attribute='host') | zip(__backup_newest | map(attribute='node'))
      | map('join', ' ') | join(', ') or 'none' }}. {{ __backup_unread | join('; ') }} Choose an available backup, or
      run `holdfast-deploy backup -i INVENTORY` and check the holdfast-backup@ units on the hosts.
    quiet: true
