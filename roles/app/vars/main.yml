__app_services: >-
  {{ (range(1, app_replicas | int + 1) | map('regex_replace', '^', 'app_cp_')) | list
     + (range(1, app_replicas | int + 1) | map('regex_replace', '^', 'app_ap_')) | list + __app_replicators }}

# Runbooks that stop or drain the service leave the failover agent running.
__app_agent: "{{ ['failover'] if app_witness else [] }}"

# What may be replaced at the same time: the faces do not depend on each other, and each has its other replicas meanwhile.
__app_steps: >-
  {%- set steps = [] -%}
  {%- for number in range(1, app_replicas | int + 1) -%}
  {%- set _ = steps.append(['app_cp_' ~ number, 'app_ap_' ~ number] + (__app_replicators + __app_agent if loop.last else [])) -%}
  {%- endfor -%}
  {{ steps }}

# One for each of the zone's nodes; the first has the short name.
__app_replicators: "{{ ['app_replicate'] + app_local_nodes[1:] | map('regex_replace', '^', 'app_replicate_') | list }}"

__app_tokens: >-
  {{ [{'rate_limit': app_token_rate_limits}] | product(app_api_tokens) | map('combine') | list if app_token_rate_limits else app_api_tokens }}

__app_secrets:
  - {name: secret_key, content: "{{ app_secret_key }}"}
  - {name: secret_key_previous, content: "{{ app_secret_key_previous }}"}
  - {name: redis_password, content: "{{ app_redis_password }}"}
  - {name: api_tokens, content: "{{ __app_tokens | to_nice_json }}"}

# For `holdfast health`, which reads it anew each time: no container is replaced for it.
__app_monitors: {name: monitors.json, content: "{{ app_monitors | to_json if app_monitors else '' }}"}

# Changes when a secret changes; Compose then replaces the containers. The certificate is read anew for each connection.
__app_hash: "{{ __app_secrets | map(attribute='content') | join('|') | hash('sha256') }}"

# What GET /health says of an instance that serves, or of one whose region stands by.
__app_well: '"status": ?"READY"|"reason": ?"standby"'

# Replicas of an earlier app_replicas. `docker stop` waits for each as long as its Compose file said.
__app_surplus: "{{ __app_there.stdout_lines | difference(__app_services + __app_agent) }}"
