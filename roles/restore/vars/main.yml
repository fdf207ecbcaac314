# Beside the data, on the same file system: what was made is moved to its place by renaming.
__restore_place: "{{ restore_data_directory }}/.restore"
__restore_count_tries: 60
__restore_log: /run/holdfast-restore.log
__restore_moment: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$'
__restore_outdated: "{{ restore_backups | restore_outdated(restore_to) }}"
__restore_started: !unsafe '{{.Name}} {{.State.StartedAt}}'

# A container for `holdfast backup`: no network, no capabilities, the owner of the nodes' files, and behind the service in line for the processor.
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

# The backups of a node that find.yml found in the repository are brought here first, by the program of role backup.
__restore_restic:
  - /usr/local/lib/holdfast/holdfast-restic
  - /etc/holdfast/backup/restic
  - --no-lock
  - --quiet
