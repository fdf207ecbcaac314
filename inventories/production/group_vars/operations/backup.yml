# Holds one repository per host. Disk needed: about the data size of all nodes, times the AOF rewrites per day, times
# the retention in days.
backup_server_directory: /srv/holdfast/restic

# How far back a point-in-time restore can go, in days. Consider privacy law too: deleted keys stay in the backups this
# long.
backup_server_keep_days: 35

# Each day one part of every repository is verified, so a full check takes this many days. More parts mean less I/O, but
# corruption is found later.
backup_server_check_parts: 7

# Maximum age of the newest backup in a restore drill, in minutes. Use several times backup_aof_minutes.
backup_server_drill_max_age_minutes: 30

# For s3: and sftp: only. This host's credentials, which may prune old snapshots. Same format as in zones/backup.yml,
# but use different secrets.
# backup_access:
#   s3_key_id: "{{ vault_backup_prune_s3_key_id }}"
#   s3_secret_key: "{{ vault_backup_prune_s3_secret_key }}"
