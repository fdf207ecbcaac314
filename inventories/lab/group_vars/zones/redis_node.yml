redis_node_maxmemory_bytes: 536870912
redis_node_replica_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_replica_password') }}"
redis_node_backup_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_backup_password') }}"
redis_node_metrics_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_metrics_password') }}"
redis_node_replica_password_previous: >-
  {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_replica_password_previous', errors='ignore') | default('', true) }}
