- name: Validate the repository settings
  ansible.builtin.import_tasks: access_preflight.yml

- name: Check the repository server's settings
  assert_all:
    checks:
      - that:
          - backup_repository_password | length >= 32
          - backup_server_secret | length >= 32
          - backup_repository_password != backup_server_secret
        fail_msg: >-
          backup_repository_password and backup_server_secret need 32 characters or more and must differ.
          Set vault_backup_repository_password and vault_backup_server_secret (playbooks/secrets.yml generates them).

      - that: >-
          backup_server_users | length > 0 and backup_server_users | reject('match', '^[A-Za-z0-9][A-Za-z0-9.-]*$')
          | length == 0
        fail_msg: >-
          backup_server_users is '{{ backup_server_users | join(', ') }}'. List the inventory names of the hosts with
          nodes. They become directory and user names, so use only letters, digits, dots and hyphens.

      - that:
          - backup_server_keep_days | int == 0 or backup_server_keep_days | int >= 3
          - >-
            backup_server_log_days | int == 0 or backup_server_log_days | int >= 3 or backup_server_log_hosts | length
            == 0
          - backup_server_check_parts | int >= 1 and backup_server_check_parts | int <= 31
          - backup_server_drill_max_age_minutes | int >= 5
        fail_msg: >-
          backup_server_keep_days ({{ backup_server_keep_days }}) and backup_server_log_days
          ({{ backup_server_log_days }}) must be 0 or at least 3, backup_server_check_parts
          ({{ backup_server_check_parts }}) 1 to 31, backup_server_drill_max_age_minutes
          ({{ backup_server_drill_max_age_minutes }}) 5 or more.

- name: Check that the repository server's port is available
  free_ports:
    ports: ["{{ backup_server_port | int }}"]
    programs: [restic-rest-server]
    fix: Stop that process, or set backup_server_port.
  when: __backup_kind == 'rest'
