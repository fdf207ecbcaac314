# The staging directory. It is on the data's file system, so that a rename can swap the data in.
__restore_staging: "{{ restore_data_directory }}/.restore"
__restore_count_tries: 60
__restore_log: /run/holdfast-restore.log
__restore_time_pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$'
__restore_outdated: "{{ restore_backups | restore_outdated(restore_to) }}"
__restore_started: !unsafe '{{.Name}} {{.State.StartedAt}}'

# Docker options for `holdfast backup`: no network or capabilities, the nodes' user, and a lower CPU weight than the
# service.
__restore_container:
  - --pull=never
  - --network=none
  - --user=10002:10002
  - --read-only
  - --tmpfs=/tmp
  - --cap-drop=ALL
  - --security-opt=no-new-privileges
  - --pids-limit=64
  - --cpus=1
  - --cpu-shares=128
  - "--memory={{ restore_memory_limit_bytes | int }}b"
  - "--volume={{ restore_data_directory }}:{{ restore_data_directory }}"

# Role backup's restic wrapper, to download the backups that find.yml found in the repository.
__restore_restic:
  - /usr/local/lib/holdfast/holdfast-restic
  - /etc/holdfast/backup/restic
  - --no-lock
  - --quiet
