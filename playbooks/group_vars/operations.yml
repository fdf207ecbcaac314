# Defaults for the registry, image builds and the backup server. Inventory variables override them.
docker_engine_builds_images: true
backup_server_users: "{{ groups.zones }}"
backup_server_nodes: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='name') | unique }}"
backup_server_log_hosts: "{{ (groups.zones + groups.operations) | unique if logs_archive_wanted | bool else [] }}"
backup_server_log_days: "{{ logs_archive_days | int }}"

# Added to firewall_openings.
registry_openings:
  - {name: registry, ports: ["{{ registry_port | int }}"], from: "{{ host_networks }}"}
# The Redis hosts of both regions upload backups.
backup_openings:
  - {name: backup, ports: ["{{ backup_server_port | int }}"], from: "{{ node_addresses }}"}

# Added to pki_certificates. If this is also a zone host, the backup client and server share one certificate.
operations_certificates:
  - {name: registry, owner: 0}
backup_certificates:
  - {name: backup, owner: 0}

# The TLS endpoints that runbooks/rotate_certificates.yml checks.
operations_endpoints:
  - {name: registry, address: "{{ address }}", port: "{{ registry_port | int }}"}
backup_endpoints:
  - {name: backup, address: "{{ address }}", port: "{{ backup_server_port | int }}"}

# The witness accepts the nodes' passwords. A rotation sets them as facts on every host.
witness_image: "{{ images_locked.redis_node | default('') }}"
witness_bind_address: "{{ address }}"
redis_node_service_password: "{{ vault_redis_node_service_password }}"
redis_node_service_password_previous: "{{ vault_redis_node_service_password_previous }}"
redis_node_operator_password: "{{ vault_redis_node_operator_password }}"
redis_node_operator_password_previous: "{{ vault_redis_node_operator_password_previous }}"
witness_service_password: "{{ redis_node_service_password }}"
witness_service_password_previous: "{{ redis_node_service_password_previous }}"
witness_operator_password: "{{ redis_node_operator_password }}"
witness_operator_password_previous: "{{ redis_node_operator_password_previous }}"
witness_region: >-
  {{ region | default(group_names | select('match', 'region_') | first | default('') | regex_replace('^region_', '')) }}
witness_regions: "{{ regions | list }}"
witness_clients_follow: "{{ lookup('derived', 'witness_clients_follow') }}"
# The lists that lack the witness's entry. That happens with inventories from the first release, which override these
# lists.
witness_left_out_of: "{{ lookup('derived', 'witness_left_out_of') }}"
witness_logins_match: >-
  {{ witness_service_password == hostvars[groups.zones | first].redis_node_service_password
     and witness_operator_password == hostvars[groups.zones | first].redis_node_operator_password }}
