- name: Check the exporters' settings
  assert_all:
    checks:
      - that:
          - exporters_monitors | length > 0
          - >-
            exporters_monitors | map(attribute='name', default='') | select('match', '^[A-Za-z0-9][A-Za-z0-9.-]*$')
            | length == exporters_monitors | length
          - >-
            exporters_monitors | map(attribute='address', default='') | select('match', '^[0-9A-Fa-f:.]+$') | length
            == exporters_monitors | length
        fail_msg: >-
          exporters_monitors is {{ exporters_monitors }}. Put the hosts that may read metrics into the
          inventory's group monitors, or list them as {name: prometheus.example.net, address: 192.0.2.9};
          the name is the one in their certificate.

      - that: exporters_redis_password | length >= 32
        fail_msg: >-
          exporters_redis_password needs at least 32 characters. Run playbooks/secrets.yml, which generates
          vault_redis_node_metrics_password and keeps the other secrets.
        when: exporters_nodes | length > 0

- name: Check that the exporters' ports are available
  free_ports:
    ports: ["{{ exporters_host_port | int }}", "{{ exporters_containers_port | int }}"]
    programs: [prometheus-node-exporter, dockerd, docker-proxy]
    fix: Stop that process, or set exporters_host_port or exporters_containers_port.
