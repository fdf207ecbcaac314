__app_services: >-
  {{ (range(1, app_replicas | int + 1) | map('regex_replace', '^', 'app_cp_')) | list
     + (range(1, app_replicas | int + 1) | map('regex_replace', '^', 'app_ap_')) | list + __app_replicators }}

# Runbooks that stop or drain the service leave the failover agent running.
__app_agent: "{{ ['failover'] if app_witness else [] }}"

# Batches of containers that can be replaced together: one instance per mode, while the mode's other instances serve.
__app_steps: "{{ app_replicas | int | rollout_batches(__app_replicators + __app_agent) }}"

# One replicator per local node. The first has no suffix.
__app_replicators: "{{ ['app_replicate'] + app_local_nodes[1:] | map('regex_replace', '^', 'app_replicate_') | list }}"

__app_tokens: >-
  {{ [{'rate_limit': app_token_rate_limits}] | product(app_api_tokens) | map('combine') | list if app_token_rate_limits
  else app_api_tokens }}

__app_secrets:
  - {name: secret_key, content: "{{ app_secret_key }}"}
  - {name: secret_key_previous, content: "{{ app_secret_key_previous }}"}
  - {name: redis_password, content: "{{ app_redis_password }}"}

# `holdfast health` reads this file on every run, so a change needs no container restart.
__app_monitors: {name: monitors.json, content: "{{ app_monitors | to_json if app_monitors else '' }}"}

# Changes with any secret, so that Compose recreates the containers. Omits the certificate and the tokens, which are
# reread.
__app_hash: "{{ __app_secrets | map(attribute='content') | join('|') | hash('sha256') }}"

# Matches the GET /health response of an instance that is ready, or in a standby region.
__app_ready_pattern: '"status": ?"READY"|"reason": ?"standby"'

# Instances left over after app_replicas was lowered. `docker stop` uses the grace period that each was created with.
__app_surplus: "{{ __app_existing.stdout_lines | difference(__app_services + __app_agent) }}"
