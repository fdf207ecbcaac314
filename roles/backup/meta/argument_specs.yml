argument_specs:
  main: &main
    short_description: A serving host's nodes are backed up to any second, and copied off the host every few minutes
    options:
      backup_image: &image
        type: str
        required: true
        description: The service's image by digest, as playbooks/images.yml recorded it; it has `holdfast backup`.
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
          name: {type: str, required: true, description: Name of the node.}
          host: {type: str, required: true, description: Inventory name of the host.}
          address: {type: str, required: true, description: Address of the node; must be in its certificate.}
          port: {type: int, required: true, description: TCP port (TLS) of the node.}
      backup_redis_password:
        type: str
        required: true
        description: Password of the Redis user `backup`, which reads keys and writes none (redis_node_backup_password).
      backup_repository: &repository
        type: str
        required: true
        description: >-
          Where restic copies to, without password - `rest:https://host:port/` (the server that entry point `server` sets up), `s3:https://host/bucket/prefix`,
          `sftp:user@host:/path` or `sftp://user@host:port//path`. Each host has a repository of its own below it.
      backup_access: &access
        type: dict
        default: {}
        description: >-
          How this host reaches a repository of s3: or sftp:, from the vault. The operations hosts have their own, which may remove what the others' may not.
        options:
          s3_key_id: {type: str, description: "For s3:, the name of the access key."}
          s3_secret_key: {type: str, description: "For s3:, the access key's secret."}
          ssh_key: {type: str, description: "For sftp:, the text of a private SSH key without a passphrase."}
          host_keys:
            type: list
            elements: str
            description: "For sftp:, the server's public host keys, as in its /etc/ssh/ssh_host_*_key.pub. A server with another key is not talked to."
      backup_repository_password: &repository_password
        type: str
        required: true
        description: Password with which restic encrypts. Without it no backup can be read, so keep a copy outside both regions.
      backup_server_secret: &server_secret
        type: str
        required: true
        description: With `rest:`, each host's password at the server is derived from it; a host never gets it.
      backup_ca_file: &ca_file
        type: path
        required: true
        description: The CA of the server's certificate, on the control machine (PEM). Empty for the host's own CAs alone.
      backup_trusts_system_cas: &system_cas
        type: bool
        default: false
        description: Whether the host's own CAs, such as the public ones, are trusted beside backup_ca_file.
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
        description: Longest time between two backups, in minutes; what a deleted key space or a burnt disk may cost. 1 to 5.
      backup_census_hours:
        type: int
        default: 20
        description: Longest time between two notes of every key's version and checksum, in hours. 1 to 23, or a restore cannot be verified.
      backup_local_hours:
        type: int
        default: 72
        description: Moments so far back stay restorable from the host itself, in hours. 48 or more, for of older days the server keeps one copy a day.
      backup_memory_limit_bytes:
        type: int
        default: 268435456
        description: Memory limit of each node's watch with the backup in it, and of restic beside it.
      backup_metrics_directory: &metrics_directory
        type: path
        default: /var/lib/prometheus/node-exporter
        description: Directory of node_exporter's textfile collector; made when it is not there.
  preflight: *main
  server: &server
    short_description: The repositories are pruned, checked and restored from here; with `rest:` they are here too, append-only for the hosts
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
        description: Inventory names of the hosts that copy their backups here; each reads and appends to its own repository only.
      backup_server_port:
        type: int
        default: 8100
        description: TCP port (TLS) of the server of `rest:`.
      backup_server_directory:
        type: path
        default: /srv/holdfast/restic
        description: With `rest:`, the directory with one repository for each host.
      backup_server_keep_days:
        type: int
        default: 35
        description: How long a moment stays restorable, in days; 0 keeps everything.
      backup_server_nodes:
        type: list
        elements: str
        default: []
        description: Names of the nodes whose copies are to be new, and are restored in drills. Empty for all that the repositories hold.
      backup_server_log_hosts:
        type: list
        elements: str
        default: []
        description: Inventory names of the hosts whose audit logs are archived here, each in a repository within its own (role logs, entry point `archive`).
      backup_server_log_days:
        type: int
        default: 400
        description: How long an archived log is kept, in days.
      backup_server_check_parts:
        type: int
        default: 7
        description: Each day one of so many parts of every repository is read whole and compared with its checksums.
      backup_server_drill_max_age_minutes:
        type: int
        default: 30
        description: A restore drill of the newest backup fails when it is older, in minutes. Several times backup_aof_minutes.
  server_preflight: *server
  log_repository:
    short_description: A repository for the host's audit log, within that of its nodes
    options:
      backup_repository: *repository
      backup_access: *access
      backup_ca_file: *ca_file
      backup_trusts_system_cas: *system_cas
      backup_repository_password: *repository_password
      backup_server_secret: *server_secret
  drill: &drill
    short_description: Backups from the repository are restored into a scratch directory, started three times and compared key by key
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
        description: The moment, as 2026-05-01T10:14:59Z; `newest` for the newest backup, which must be young then.
  drill_preflight: *drill
