- name: Assert that backups are enabled
  ansible.builtin.assert:
    that: recovery_access.repository != ''
    fail_msg: >-
      backup_wanted is false, so there are no backups to recover from. Set it to true, and backup_repository to where
      the backups are.
    quiet: true

- name: Assert that the hosts are empty
  ansible.builtin.assert:
    that: __recovery_progress.used | length == 0
    fail_msg: >-
      A node on {{ __recovery_progress.used | join(', ') }} has data, which a recovery would replace.
      Check the inventory's addresses. While a region has its data, use runbooks/dr_failover.yml, replace_host.yml or
      restore_region.yml; otherwise reinstall these hosts.
    quiet: true
