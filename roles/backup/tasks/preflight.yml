- name: Check the backup settings
  assert_all:
    checks:
      - that: backup_nodes | length > 0
        fail_msg: >-
          No node in the region has host: {{ inventory_hostname }}. Add the zone's node to `regions` in the inventory's
          group_vars/all/regions.yml.

      - that:
          - backup_redis_password | length >= 32
          - backup_repository_password | length >= 32
          - backup_server_secret | length >= 32
          - backup_repository_password != backup_server_secret
        fail_msg: >-
          backup_redis_password, backup_repository_password and backup_server_secret need 32 characters or more,
          and the last two must differ. Set vault_redis_node_backup_password, vault_backup_repository_password and
          vault_backup_server_secret (playbooks/secrets.yml generates them).

      - that:
          - backup_aof_minutes | int >= 1 and backup_aof_minutes | int <= 5
          - backup_census_hours | int >= 1 and backup_census_hours | int <= 23
          - backup_local_hours | int >= 48
        fail_msg: >-
          backup_aof_minutes ({{ backup_aof_minutes }}) must be 1 to 5, backup_census_hours ({{ backup_census_hours }})
          1 to 23, and backup_local_hours ({{ backup_local_hours }}) 48 or more.

- name: Validate the repository settings
  ansible.builtin.import_tasks: access_preflight.yml

- name: Find the mounts of the data and store directories
  ansible.builtin.shell: >-
    place={{ item | quote }}; while ! test -e "$place"; do place=$(dirname "$place"); done; stat --format=%m "$place"
  loop: ["{{ backup_data_directory }}", "{{ backup_store_directory }}", "{{ __backup_mount }}"]
  register: __backup_mounts
  changed_when: false
  check_mode: false

- name: Assert that data and store are on one mount
  ansible.builtin.assert:
    that:
      - __backup_mount != '/'
      - __backup_mounts.results | map(attribute='stdout') | unique | length == 1
    fail_msg: >-
      backup_store_directory ({{ backup_store_directory }}) and backup_data_directory ({{ backup_data_directory }})
      must be on the same mount and share a parent directory other than /, because backups use hard links.
      If the data has its own disk, set backup_store_directory to {{ backup_data_directory }}/.backup.
    quiet: true
