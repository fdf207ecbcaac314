__recovery_record_file: /etc/holdfast/recovery.json
__recovery_record: "{{ __recovery_read.stdout | default('{}', true) | from_json }}"
__recovery_progress: "{{ recovery_hosts | recovery_progress }}"

# With rest:, the repositories are directories on the operations host. Otherwise the control machine reads them, because
# empty hosts have no restic.
__recovery_is_local: "{{ recovery_access.repository is match('/') }}"

# The largest allowed backup_aof_minutes, in seconds, plus a margin.
__recovery_interval_seconds: 310
__recovery_wait_seconds: >-
  {{ [recovery_plan.uploaded + __recovery_interval_seconds - now().timestamp(), __recovery_interval_seconds] | min
  | int }}
