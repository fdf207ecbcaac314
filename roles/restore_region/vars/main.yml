__restore_region_records: /etc/holdfast/restored
# Role restore's staging directory. It also holds the temporary Redis sockets.
__restore_region_staging: "{{ restore_region_data_directory }}/.restore"
restore_region_included_nodes: >-
  {{ restore_region_host_nodes | map(attribute='name') | difference(restore_region_without) }}
# Hosts that have a node to restore, but have dropped out of the run.
__restore_region_absent: >-
  {{ restore_region_nodes | rejectattr('name', 'in', restore_region_without) | map(attribute='host') | unique
  | difference(ansible_play_hosts) }}
__restore_region_target_option: >-
  {{ ['--to=' ~ restore_region_plan.to] if restore_region_plan.to
  else ['--fenced-at=' ~ restore_region_plan.fenced_at] }}
__restore_region_confirmation: >-
  {{ ['--confirm=' ~ restore_region_accept_unseen] if restore_region_accept_unseen else [] }}
# The parts of the plan that are needed to resume or undo the restore.
__restore_region_record: >-
  {{ restore_region_plan | dict2items | selectattr('key', 'in', ['run', 'to', 'undo', 'without', 'fence', 'adopt'])
  | items2dict }}

__restore_region_meminfo: /proc/meminfo
# Options for the temporary Redis. It loads the files as a node would, but has no network and is the OOM killer's first
# choice.
__restore_region_private:
  - --network=none
  - --user=10002:10002
  - --read-only
  - --tmpfs=/tmp
  - --cap-drop=ALL
  - --security-opt=no-new-privileges
  - --pids-limit=64
  - --cpus=1
  - --cpu-shares=128
  - --oom-score-adj=1000
  - "--volume={{ __restore_region_staging }}:{{ __restore_region_staging }}"
  - --entrypoint=redis-server
__restore_region_redis_settings: >-
  --port 0 --daemonize no --appendonly yes --appendfsync always --aof-load-truncated no --aof-timestamp-enabled yes
  --auto-aof-rewrite-percentage 0 --maxmemory-policy noeviction --hash-max-listpack-value 2048 --unixsocketperm 700
__restore_region_options: "{{ __restore_region_redis_settings | split + ['--save', ''] }}"
