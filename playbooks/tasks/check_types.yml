- name: Check the types of the inventory's variables
  assert_all:
    checks:
      - that: item.1 | string | lower in ['true', 'false', 'yes', 'no', 'on', 'off', '1', '0']
        fail_msg: "Not a boolean: {{ item.0 }}={{ item.1 | string | lower }}. Use true or false."
        loop: "{{ switches | zip(q('ansible.builtin.vars', *switches, default=true)) }}"

      - that: item.1 is not string
        fail_msg: >-
          Not a list: {{ item.0 }}. In an INI file, write {{ item.0 }}=["a", "b"].
          On the command line, write -e '{"{{ item.0 }}": ["a", "b"]}'.
        loop: "{{ lists | zip(q('ansible.builtin.vars', *lists, default=[])) }}"

      - that: >-
          load_balancer_names | reject('match', '[A-Za-z0-9.-]+$|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:]*$') | length
          == 0
        fail_msg: >-
          load_balancer_names is {{ load_balancer_names }}. List host names or IP addresses without a scheme or port,
          such as kv.example.net.

      - that: load_balancer_drain_seconds | string is match('[0-9]+$')
        fail_msg: >-
          load_balancer_drain_seconds is {{ load_balancer_drain_seconds }}. Use whole seconds without a unit, such as
          90.
  vars:
    # Check these variables' types: an unrecognized string would count as false, and a string instead of a list would be
    # split into characters.
    switches:
      - acme_accepts_terms
      - app_audit_pseudonymise
      - audit_owns_kernel
      - backup_wanted
      - baseline_keeps_time
      - docker_engine_builds_images
      - drills_allowed
      - monitoring_wanted
      - network_checks_connections
      - pki_accepts_new_ca
      - verify_strict
      - witness_wanted
    lists:
      - baseline_ntp_servers
      - certificate_distributors
      - dns_failover_asked_servers
      - dns_failover_left_out
      - edge_extra_addresses
      - edge_server_names
      - firewall_admin_networks
      - load_balancer_addresses
      - load_balancer_names
      - load_balancer_networks
      - logs_service_events
      - verify_ignored_advisories
