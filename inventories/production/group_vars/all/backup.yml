# Whether nodes are backed up.
backup_wanted: true

# Where copies go. It must share no failure with the regions: another site, another storage. If it burns with a region, so do that region's backups.
# rest:https://host:port/ is the operations host, by a name or address of its certificate; hosts can only append there. Instead it can be a bucket,
# s3:https://s3.example.net/bucket/prefix, or a directory on an SSH server, sftp:user@host:/path. Then give every host its keys in backup_access
# (zones/backup.yml, operations/backup.yml), and read in docs/backup.md what the other side must have, or a host can remove its copies.
backup_repository: "rest:https://ops1.example.net:{{ backup_server_port }}/"

# Hosts trust Holdfast's CA, and for S3 also their own (public) CAs. For an S3 server with a certificate from another private CA:
# backup_ca_file: /path/on/the/control/machine/ca.pem
