- name: Validate the repository settings
  ansible.builtin.import_tasks: access_preflight.yml

- name: Assert that the repository secrets are strong and distinct
  ansible.builtin.assert:
    that:
      - backup_repository_password | length >= 32
      - backup_server_secret | length >= 32
      - backup_repository_password != backup_server_secret
    fail_msg: >-
      backup_repository_password and backup_server_secret need 32 characters or more and must differ.
      Set vault_backup_repository_password and vault_backup_server_secret (playbooks/secrets.yml generates them).
    quiet: true

- name: Validate the list of backed-up hosts
  ansible.builtin.assert:
    that: >-
      backup_server_users | length > 0 and backup_server_users | reject('match', '^[A-Za-z0-9][A-Za-z0-9.-]*$') | length
      == 0
    fail_msg: >-
      backup_server_users is '{{ backup_server_users | join(', ') }}'. List the inventory names of the hosts with nodes.
      They become directory and user names, so use only letters, digits, dots and hyphens.
    quiet: true

- name: Validate the retention and check settings
  ansible.builtin.assert:
    that:
      - backup_server_keep_days | int == 0 or backup_server_keep_days | int >= 3
      - backup_server_log_days | int == 0 or backup_server_log_days | int >= 3 or backup_server_log_hosts | length == 0
      - backup_server_check_parts | int >= 1 and backup_server_check_parts | int <= 31
      - backup_server_drill_max_age_minutes | int >= 5
    fail_msg: >-
      backup_server_keep_days ({{ backup_server_keep_days }}) and backup_server_log_days ({{ backup_server_log_days }})
      must be 0 or at least 3, backup_server_check_parts ({{ backup_server_check_parts }}) 1 to 31,
      backup_server_drill_max_age_minutes ({{ backup_server_drill_max_age_minutes }}) 5 or more.
    quiet: true

- name: List listeners on the repository server's port
  ansible.builtin.command: "ss -Hltnp sport = :{{ backup_server_port | int }}"
  register: __backup_listener
  changed_when: false
  check_mode: false
  when: __backup_kind == 'rest'

- name: Assert that the repository server's port is available
  ansible.builtin.assert:
    that: __backup_listener.stdout == '' or 'restic-rest' in __backup_listener.stdout
    fail_msg: >-
      Port {{ backup_server_port }} of {{ inventory_hostname }} is in use: {{ __backup_listener.stdout }}.
      Stop that process or set backup_server_port.
    quiet: true
  when: __backup_kind == 'rest'
