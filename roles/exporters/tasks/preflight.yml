- name: Assert that each monitor has a name and an address
  ansible.builtin.assert:
    that:
      - exporters_monitors | length > 0
      - >-
        exporters_monitors | map(attribute='name', default='') | select('match', '^[A-Za-z0-9][A-Za-z0-9.-]*$') | length
        == exporters_monitors | length
      - >-
        exporters_monitors | map(attribute='address', default='') | select('match', '^[0-9A-Fa-f:.]+$') | length
        == exporters_monitors | length
    fail_msg: >-
      exporters_monitors is {{ exporters_monitors }}. Put the hosts that may read metrics into the
      inventory's group monitors, or list them as {name: prometheus.example.net, address: 192.0.2.9};
      the name is the one in their certificate.
    quiet: true

- name: Assert that the Redis exporter has a password
  ansible.builtin.assert:
    that: exporters_redis_password | length >= 32
    fail_msg: >-
      exporters_redis_password needs at least 32 characters. Run playbooks/secrets.yml, which generates
      vault_redis_node_metrics_password and keeps the other secrets.
    quiet: true
  when: exporters_nodes | length > 0

- name: List the listeners on the exporters' ports
  ansible.builtin.command: >-
    ss -Hltnp sport = :{{ exporters_host_port | int }} or sport = :{{ exporters_containers_port | int }}
  register: __exporters_listeners
  changed_when: false
  check_mode: false

- name: Assert that no other process uses the exporters' ports
  ansible.builtin.assert:
    that: __exporters_listeners.stdout_lines | reject('search', '"(prometheus-node|dockerd|docker-proxy)') | length == 0
    fail_msg: >-
      Port {{ exporters_host_port }} or {{ exporters_containers_port }} on {{ inventory_hostname }} is in use:
      {{ __exporters_listeners.stdout }}. Stop that process, or set exporters_host_port or exporters_containers_port.
    quiet: true
