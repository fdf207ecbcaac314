- name: Check the primary and the zone
  ansible.builtin.assert:
    that:
      - dns_failover_update_server is match(__dns_failover_v4)
      - ('.' ~ dns_failover_domain).endswith('.' ~ dns_failover_update_zone)
    fail_msg: >-
      dns_failover_update_server is {{ dns_failover_update_server | default('empty', true) }} and
      dns_failover_update_zone is {{ dns_failover_update_zone }}; set them to the IPv4 address of the primary name
      server and the zone that contains {{ dns_failover_domain }}.
    quiet: true

- name: Check the TSIG key
  ansible.builtin.assert:
    that:
      - dns_failover_update_key_name is match('^(' ~ __dns_failover_key_label ~ '\.)*' ~ __dns_failover_key_label ~ '$')
      - dns_failover_update_key_secret is match('^([A-Za-z0-9+/]{4})+([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$')
      - dns_failover_update_key_secret | length >= 40
    fail_msg: >-
      dns_failover_update_key_name ({{ dns_failover_update_key_name | default('empty', true) }})
      must be the key's name on the primary, in lower case and without a trailing dot, and
      dns_failover_update_key_secret its base64 secret of at least 30 bytes (tsig-keygen creates both).
      Store the secret in the vault as vault_dns_failover_update_key_secret.
    quiet: true

- name: Check that every region keeps an edge
  ansible.builtin.assert:
    that:
      - >-
        dns_failover_left_out | map('string') | difference(__dns_failover_edges | map(attribute='zone') | map('string'))
        | length == 0
      - __dns_failover_answered.values() | map('length') | min > 0
    fail_msg: >-
      dns_failover_left_out is {{ dns_failover_left_out | join(', ') }}; list only zones from dns_failover_regions
      ({{ __dns_failover_edges | map(attribute='zone') | join(', ') }}), and keep at least one per region.
    quiet: true
