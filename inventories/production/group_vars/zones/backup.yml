# Local backups of each node. They use hard links, so this must be on the same file system and mount as the data. If the
# data has its own disk, use a directory on it (/srv/holdfast/redis/.backup). Disk needed: the bytes written in
# backup_local_hours, plus the data size for each AOF rewrite in that time.
backup_store_directory: /srv/holdfast/backup

# Maximum time between backups, in minutes (1 to 5). A restore from backup loses up to this many minutes of writes.
backup_aof_minutes: 4

# How far back a point-in-time restore from the host's local backups can go, in hours (48 or more). For older days the
# backup server keeps two or three snapshots per day, each covering this many hours.
backup_local_hours: 72

# For s3: and sftp: only. The hosts' credentials; prefer separate ones for each host, in its host_vars. host_keys is the
# SSH server's /etc/ssh/ssh_host_ed25519_key.pub: read it on the server, not over the network.
# backup_access: {s3_key_id: "{{ vault_backup_s3_key_id }}", s3_secret_key: "{{ vault_backup_s3_secret_key }}"}
# backup_access: {ssh_key: "{{ vault_backup_ssh_key }}", host_keys: ["ssh-ed25519 AAAA..."]}
