# The common names of the monitors' certificates, truncated to 64 characters as in role pki.
__exporters_allowed: >-
  {{ exporters_monitors | map(attribute='name') | map('regex_replace', '^', 'monitoring.')
  | map('truncate', 64, true, '', 0) | join(' ') }}

# redis_exporter looks up each node's password by its target URL.
__exporters_targets: >-
  {{ exporters_nodes | map(attribute='address') | zip(exporters_nodes | map(attribute='port')) | map('join', ':')
     | map('regex_replace', '^', 'rediss://metrics@') }}
__exporters_passwords: "{{ dict(__exporters_targets | product([exporters_redis_password])) }}"
# Changes with any password, so that Compose recreates the container, which reads passwords only at startup.
__exporters_hash: "{{ __exporters_passwords | to_json | hash('sha256') }}"
