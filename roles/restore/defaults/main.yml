restore_nodes: []
restore_to: newest
restore_from: host
restore_undo: ""
restore_undo_again: true
restore_run: >-
  {{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('by_hand') }}
restore_data_directory: /srv/holdfast/redis
restore_store_directory: /srv/holdfast/backup
restore_memory_limit_bytes: 536870912
restore_start_timeout_seconds: 3600
restore_command: ""
