- name: Check the DNS settings
  assert_all:
    checks:
      - that: dns_failover_provider in __dns_failover_providers
        fail_msg: >-
          dns_failover_provider is {{ dns_failover_provider }}; it must be one of
          {{ __dns_failover_providers | join(', ') }}. To add a provider, see roles/dns_failover/README.md.

      - that: dns_failover_domain is match('^(' ~ __dns_failover_label ~ '\.)+' ~ __dns_failover_label ~ '$')
        fail_msg: >-
          dns_failover_domain is {{ dns_failover_domain }}; use a domain that you own, in lower case and without a
          trailing dot, such as kv.example.net.

      - that: dns_failover_contact is match('^[A-Za-z0-9_-]+([.][A-Za-z0-9_-]+)*[.]?$')
        fail_msg: >-
          dns_failover_contact is {{ dns_failover_contact }}; write hostmaster, or hostmaster.example.net.
          for the address hostmaster@example.net.

      - that:
          - dns_failover_regions | length > 0
          - dns_failover_regions.values() | map('length') | min > 0
          - dns_failover_regions.keys() | reject('match', '^' ~ __dns_failover_label ~ '$') | length == 0
          - dns_failover_regions.keys() | reject('string') | length == 0
        fail_msg: >-
          dns_failover_regions must list each region in lower case with at least one edge, or DNS would have no answer
          for it. If a region's name is a number, yes, no, on or off, put it in quotes throughout the inventory.

      - that:
          - __dns_failover_wrong_edges | length == 0
          - __dns_failover_addresses | unique | length == __dns_failover_addresses | length
        fail_msg: >-
          In dns_failover_regions, every edge needs zone (yes, no, on and off in quotes) and a unique IPv4 address;
          address6 (compressed, lower case) and host are optional.
          Invalid: {{ __dns_failover_wrong_edges | map('to_json') | join(', ') or 'an address appears twice' }}.

      - that: dns_failover_initial_region in dns_failover_regions
        fail_msg: >-
          dns_failover_initial_region is {{ dns_failover_initial_region }};
          choose one of {{ dns_failover_regions.keys() | join(', ') }}.

      - that:
          - dns_failover_name_servers | length > 0
          - >-
            dns_failover_name_servers | map(attribute='name')
            | reject('match', '^(' ~ __dns_failover_label ~ '\.)+' ~ __dns_failover_label ~ '$') | length == 0
          - dns_failover_name_servers | map(attribute='address') | reject('match', __dns_failover_v4) | length == 0
        fail_msg: >-
          dns_failover_name_servers must list each name server's name (fully qualified, lower case, no trailing dot) and
          IPv4 address.

      - that:
          - dns_failover_ttl_seconds | int >= 1 and dns_failover_ttl_seconds | int <= 5
          - dns_failover_check_timeout_seconds | int >= 1 and dns_failover_check_interval_seconds | int >= 1
          - >-
            dns_failover_check_interval_seconds | int + 2 * dns_failover_check_timeout_seconds | int + 1
            + dns_failover_ttl_seconds | int <= 10
        fail_msg: >-
          dns_failover_check_interval_seconds + 2 x dns_failover_check_timeout_seconds + 1 +
          dns_failover_ttl_seconds must be at most 10, each at least 1, and dns_failover_ttl_seconds at most 5.
          Otherwise clients are sent to a dead edge for more than 10 seconds.

- name: Run the provider's preflight checks
  ansible.builtin.include_tasks: "{{ dns_failover_provider }}_preflight.yml"
