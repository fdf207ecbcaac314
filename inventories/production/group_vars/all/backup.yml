# Whether the Redis nodes are backed up.
backup_wanted: true

# Where backups go. Use another site and other storage than the regions, or losing a region also loses its backups. The
# forms are:
#   rest:https://host:port/                   the operations host, by a name or address in its certificate; append-only
#                                             for the other hosts
#   s3:https://s3.example.net/bucket/prefix   an S3 bucket
#   sftp:user@host:/path                      a directory on an SSH server
# For S3 and SFTP, set each host's credentials in backup_access (zones/backup.yml, operations/backup.yml). Configure the
# server as docs/backup.md describes, or a compromised host can delete its own backups.
backup_repository: "rest:https://ops1.example.net:{{ backup_server_port }}/"

# Hosts trust Holdfast's CA, and for S3 also the system's public CAs. For an S3 server with a certificate from another
# private CA:
# backup_ca_file: /path/on/the/control/machine/ca.pem
