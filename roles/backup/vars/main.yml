# The host's password for the REST server. The hash reveals neither the secret nor another host's password.
__backup_user_password: "{{ (backup_server_secret ~ '/' ~ inventory_hostname) | hash('sha256') }}"

# The repository type (rest, s3 or sftp), and the URL pattern of each.
__backup_kind: "{{ backup_repository.split(':') | first }}"
__backup_forms:
  rest: '^rest:https://[^/@]+/?$'
  s3: '^s3:https://[^/@\s]+/[a-z0-9][a-z0-9.-]+(/[^/?#\s]+)*/?$'
  sftp: '^sftp:(//[A-Za-z0-9._-]+@[A-Za-z0-9.-]+(:[0-9]+)?//[^/\s]\S*|[A-Za-z0-9._-]+@[A-Za-z0-9.-]+:/\S*)$'
# Each host has its own repository below this URL.
__backup_repository_base: "{{ backup_repository | regex_replace('/+$', '') }}"
__backup_repository_url: >-
  {{ __backup_repository_base | regex_replace('^rest:https://', 'rest:https://' ~ inventory_hostname
  ~ ':' ~ __backup_user_password ~ '@') }}/{{ inventory_hostname }}{{ __backup_repository_within }}{{ '/'
  if __backup_kind == 'rest' else '' }}
__backup_repository_within: ""

__backup_sftp_user: "{{ backup_repository | regex_replace('^sftp:(//)?', '') | regex_replace('@.*$', '') }}"
__backup_sftp_address: "{{ (backup_repository ~ '@').split('@')[1].split('/') | first }}"
__backup_sftp_host: "{{ __backup_sftp_address.split(':') | first }}"
__backup_sftp_port: "{{ (__backup_sftp_address ~ ':').split(':')[1] or '22' }}"
__backup_host_key: '^(ssh-(ed25519|rsa)|ecdsa-sha2-nistp[0-9]+) AAAA[A-Za-z0-9+/]+=*( .*)?$'

# The wrapper holdfast-restic and its credential files. The operations host uses many repositories, so it omits URL and
# password.
__backup_programs: /usr/local/lib/holdfast
__backup_access_directory: /etc/holdfast/backup/restic
__backup_access_more:
  - {name: repository, content: "{{ __backup_repository_url }}"}
  - {name: password, content: "{{ backup_repository_password }}"}
__backup_access_files: >-
  {{ __backup_access_more + (__backup_access_ca + __backup_system_cas if __backup_has_ca else [])
  + __backup_access_kinds[__backup_kind] }}
__backup_system_cas: "{{ [{'name': 'system_cas', 'content': ''}] if backup_trusts_system_cas | bool else [] }}"
__backup_has_ca: "{{ backup_ca_file != '' and __backup_kind != 'sftp' }}"
__backup_access_ca:
  - name: ca.pem
    content: "{{ lookup('given_pem', backup_ca_file) if not ansible_check_mode or backup_ca_file is file else '' }}"
__backup_access_kinds:
  rest: []
  s3:
    - name: s3_credentials
      content: |
        [default]
        aws_access_key_id = {{ backup_access.s3_key_id | default('') }}
        aws_secret_access_key = {{ backup_access.s3_secret_key | default('') }}
  sftp:
    - {name: ssh_config, content: "{{ lookup('rendered', 'ssh_config.j2') }}"}
    - {name: ssh_key, content: "{{ backup_access.ssh_key | default('') | trim ~ '\n' }}"}
    - name: known_hosts
      content: "{{ backup_access.host_keys | default([]) | map('regex_replace', '^', 'repository ')
        | join('\n') ~ '\n' }}"

__backup_unchecked:
  s3: >-
    This role cannot check whether the bucket stops a compromised host from deleting or overwriting its backups.
    See docs/backup.md for the required bucket settings.
  sftp: >-
    A compromised host can delete or overwrite its backups, because SFTP has no append-only mode.
    Protect them with server-side snapshots that the SSH users cannot modify; see docs/backup.md.

# One mount in the container holds both directories: hard links do not cross mounts.
__backup_mount: "{{ [backup_data_directory, backup_store_directory] | commonpath }}"

__backup_services: "{{ backup_nodes | map(attribute='name') | map('regex_replace', '^', 'backup_') | list }}"

__backup_settings:
  host: "{{ inventory_hostname }}"
  data: "{{ backup_data_directory }}"
  store: "{{ backup_store_directory }}"
  census_hours: "{{ backup_census_hours | int }}"
  local_hours: "{{ backup_local_hours | int }}"
  metrics_directory: "{{ backup_metrics_directory }}"

__backup_server_settings:
  directory: "{{ backup_server_directory }}"
  repository: "{{ '' if __backup_kind == 'rest' else __backup_repository_base }}"
  hosts: "{{ backup_server_users }}"
  nodes: "{{ backup_server_nodes }}"
  keep_days: "{{ backup_server_keep_days | int }}"
  log_hosts: "{{ backup_server_log_hosts }}"
  log_days: "{{ backup_server_log_days | int }}"
  check_parts: "{{ backup_server_check_parts | int }}"
  drill_max_age_minutes: "{{ backup_server_drill_max_age_minutes | int }}"
  image: "{{ __backup_restore_image }}"
  metrics_directory: "{{ backup_metrics_directory }}"

# Tagged with a hash of its inputs, so that it is rebuilt when they change.
__backup_restore_image: >-
  holdfast/restore:{{ (backup_image ~ lookup('ansible.builtin.file', role_path ~ '/files/image/Dockerfile'))
  | hash('sha256') | truncate(12, true, '', 0) }}

__backup_restic: ["{{ __backup_programs }}/holdfast-restic", "{{ __backup_access_directory }}", --quiet]
__backup_open_seconds: 60
__backup_server_more_packages:
  rest: [restic-rest-server, apache2-utils]
  s3: []
  sftp: [openssh-client]

# The newest backups as [{host, node, at}], the errors of unreadable repositories, and the backups that the drill
# selects.
__backup_newest: >-
  {{ __backup_list.stdout_lines | map('from_json') | selectattr('event', 'eq', 'BACKUP_NEWEST') | list }}
__backup_unread: >-
  {{ __backup_list.stdout_lines | map('from_json') | selectattr('event', 'eq', 'REPOSITORY_TROUBLE')
  | map(attribute='why') | list }}
backup_drill_selection: "{{ __backup_newest | backups_of(backup_drill_host, backup_drill_node) }}"
