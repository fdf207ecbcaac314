argument_specs:
  main: &main
    short_description: Back up a host's nodes for point-in-time restore, and upload the backups every few minutes
    options:
      backup_image: &image
        type: str
        required: true
        description: >-
          The service's image with digest, as recorded by playbooks/images.yml. It provides `holdfast backup`.
      backup_region:
        type: str
        required: true
        description: Name of the region.
      backup_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of this host.
        options:
          name:
            type: str
            required: true
            description: Name of the node.
          host:
            type: str
            required: true
            description: Inventory name of the host.
          address:
            type: str
            required: true
            description: Address of the node; must be in its certificate.
          port:
            type: int
            required: true
            description: TCP port (TLS) of the node.
      backup_redis_password:
        type: str
        required: true
        description: Password of the read-only Redis user `backup` (redis_node_backup_password).
      backup_repository: &repository
        type: str
        required: true
        description: >-
          Base URL of the restic repositories, without a password: `rest:https://host:port/` (set up by entry point
          `server`), `s3:https://host/bucket/prefix`, `sftp:user@host:/path` or `sftp://user@host:port//path`.
          Each host has its own repository below it.
      backup_access: &access
        type: dict
        default: {}
        description: >-
          This host's credentials for an s3: or sftp: repository, from the vault.
          Operations hosts have separate credentials with permission to delete.
        options:
          s3_key_id:
            type: str
            description: "For s3:, the access key ID."
          s3_secret_key:
            type: str
            description: "For s3:, the secret access key."
          ssh_key:
            type: str
            description: "For sftp:, the text of a private SSH key without a passphrase."
          host_keys:
            type: list
            elements: str
            description: >-
              For sftp:, the server's public host keys, as in its /etc/ssh/ssh_host_*_key.pub.
              Any other key is rejected.
      backup_repository_password: &repository_password
        type: str
        required: true
        description: >-
          restic's encryption password. Backups are unreadable without it, so keep a copy outside both regions.
      backup_server_secret: &server_secret
        type: str
        required: true
        description: >-
          With `rest:`, the secret from which each host's server password is derived. It is never sent to a host.
      backup_ca_file: &ca_file
        type: path
        required: true
        description: >-
          PEM file on the control machine with the CA of the server's certificate. Empty to use only the system CAs.
      backup_trusts_system_cas: &system_cas
        type: bool
        default: false
        description: Whether to trust the system CAs in addition to backup_ca_file.
      backup_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node.
      backup_store_directory:
        type: path
        default: /srv/holdfast/backup
        description: Directory with one store for each node, on the same mount as backup_data_directory (hard links).
      backup_aof_minutes:
        type: int
        default: 4
        description: >-
          Maximum interval between backups, in minutes (1 to 5). This is the RPO when a disk or the key space is lost.
      backup_census_hours:
        type: int
        default: 20
        description: >-
          Maximum interval between censuses, which record every key's version and checksum to verify restores, in hours
          (1 to 23).
      backup_local_hours:
        type: int
        default: 72
        description: Retention of the local store, in hours. At least 48, because the server thins out older snapshots.
      backup_memory_limit_bytes:
        type: int
        default: 268435456
        description: Memory limit of each node's backup container and, separately, of restic.
      backup_metrics_directory: &metrics_directory
        type: path
        default: /var/lib/prometheus/node-exporter
        description: Directory of node_exporter's textfile collector; created if missing.
  preflight: *main
  server: &server
    short_description: Prune, check and test-restore the repositories; with `rest:`, also serve them append-only
    options:
      backup_image: *image
      backup_repository: *repository
      backup_access: *access
      backup_ca_file: *ca_file
      backup_trusts_system_cas: *system_cas
      backup_repository_password: *repository_password
      backup_server_secret: *server_secret
      backup_metrics_directory: *metrics_directory
      backup_server_users:
        type: list
        elements: str
        required: true
        description: >-
          Inventory names of the hosts that upload backups. Each can only read and append to its own repository.
      backup_server_port:
        type: int
        default: 8100
        description: TCP port (TLS) of the `rest:` server.
      backup_server_directory: &server_directory
        type: path
        default: /srv/holdfast/restic
        description: With `rest:`, the directory with one repository for each host.
      backup_server_keep_days:
        type: int
        default: 35
        description: Backup retention, in days; 0 keeps everything.
      backup_server_nodes:
        type: list
        elements: str
        default: []
        description: >-
          Nodes that must have recent backups and are restored in drills. Empty for all nodes in the repositories.
      backup_server_log_hosts:
        type: list
        elements: str
        default: []
        description: >-
          Inventory names of the hosts whose audit logs are archived, each in a repository nested in its own (role logs,
          entry point `archive`).
      backup_server_log_days:
        type: int
        default: 400
        description: Retention of archived logs, in days; 0 keeps them forever.
      backup_server_check_parts:
        type: int
        default: 7
        description: The daily integrity check reads 1/N of each repository and verifies its checksums.
      backup_server_drill_max_age_minutes:
        type: int
        default: 30
        description: >-
          A drill of the newest backup fails if that backup is older than this, in minutes.
          Use several times backup_aof_minutes.
  server_preflight: *server
  log_repository:
    short_description: Create the repository for the host's audit log, nested in its backup repository
    options: &client
      backup_repository: *repository
      backup_access: *access
      backup_ca_file: *ca_file
      backup_trusts_system_cas: *system_cas
      backup_repository_password: *repository_password
      backup_server_secret: *server_secret
  connect:
    short_description: Install restic and the host's credentials, without creating a repository or a timer
    options: *client
  prefetch:
    short_description: Connect, and fill restic's cache in the background for a restore that follows
    options: *client
  inventory:
    short_description: Store an encrypted copy of the inventory in an off-site repository, if it has changed
    options: *client
  unused:
    short_description: Fail if the host's repository has snapshots
    options:
      backup_repository: *repository
      backup_server_directory: *server_directory
      backup_server_host:
        type: str
        required: true
        description: Inventory name of the operations host, which holds the repositories with `rest:`.
  drill: &drill
    short_description: Restore backups into a scratch directory, start them three times and compare every key
    options:
      backup_drill_host:
        type: str
        required: true
        description: Inventory name of the host whose backups to restore; `all` for every host.
      backup_drill_node:
        type: str
        required: true
        description: Name of the node; `all` for every node.
      backup_drill_to:
        type: str
        required: true
        description: >-
          Point in time such as 2026-05-01T10:14:59Z, or `newest` for the newest backup, which must then be recent.
  drill_preflight: *drill
