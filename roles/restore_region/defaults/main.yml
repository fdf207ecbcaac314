restore_region_to: "{{ to | default('') | utc_timestamp }}"
restore_region_undo: "{{ undo | default('') | run_name }}"
restore_region_abandon: "{{ abandon | default('') | run_name }}"
restore_region_accept_unseen: "{{ accept_unseen | default('') }}"
restore_region_without: "{{ without | default([]) | node_names(restore_region_nodes) }}"
restore_region_run: >-
  {{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('by_hand') }}
restore_region_reason: "{{ reason | default('') }}"
restore_region_data_directory: /srv/holdfast/redis
restore_region_load_timeout_seconds: 3600
restore_region_follow_timeout_seconds: 600
restore_region_face: "{{ face | default('') }}"
restore_region_key: "{{ key | default('') }}"
restore_region_prefix: "{{ prefix | default('') }}"
restore_region_max_keys: "{{ max_keys | default(100) }}"
