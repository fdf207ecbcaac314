# Where runbooks/rotate_secrets.yml reads and writes the secrets.
rotation_store: "{{ lab_state_dir | realpath }}/secrets"
rotation_names:
  app_secret_key: secret_key
  app_secret_key_previous: secret_key_previous
  app_api_tokens: api_tokens.json
  redis_node_service_password: redis_service_password
  redis_node_service_password_previous: redis_service_password_previous
  redis_node_operator_password: redis_operator_password
  redis_node_operator_password_previous: redis_operator_password_previous
  redis_node_replica_password: redis_replica_password
  redis_node_replica_password_previous: redis_replica_password_previous
  registry_password: registry_password
rotation_handout_directory: "{{ lab_state_dir | realpath }}/tokens"

# Not only for zones: the witness accepts these too.
redis_node_service_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_service_password') }}"
redis_node_operator_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_operator_password') }}"
redis_node_service_password_previous: >-
  {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_service_password_previous', errors='ignore') | default('', true) }}
redis_node_operator_password_previous: >-
  {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_operator_password_previous', errors='ignore') | default('', true) }}
