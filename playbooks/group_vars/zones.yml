# Defaults for a zone's Redis nodes, app instances and edge, derived from `regions`. Inventory variables override them.
region: "{{ group_names | select('match', 'region_') | first | regex_replace('^region_', '') }}"
region_other: "{{ regions | reject('eq', region) | first | default('') }}"
region_nodes: "{{ regions[region].nodes }}"
# The other region's nodes, with the addresses at which this host reaches them.
peer_nodes: >-
  {{ lookup('topology', 'nodes', nodes=regions[region_other].nodes | default([]), source=inventory_hostname) }}
firewall_link_peers: "{{ peer_nodes | map(attribute='address') | unique + [app_witness] | select | list }}"
# Where this region's unreplicated writes are replayed: an edge of the other region, which is active by then. The URLs
# bypass DNS.
drill_replay_urls:
  cp: >-
    https://{{ (public_edges[region_other if region_other in regions else region] | first).address }}:{{ edge_cp_port
    | int }}
  ap: >-
    https://{{ (public_edges[region_other if region_other in regions else region] | first).address }}:{{ edge_ap_port
    | int }}

redis_node_image: "{{ images_locked.redis_node | default('') }}"
redis_node_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) }}"
redis_node_peers: "{{ regions[region].nodes | rejectattr('host', 'eq', inventory_hostname) }}"
redis_node_other_region: "{{ peer_nodes }}"
redis_node_follows_at_first: "{{ region != region_active | default(region_active_at_first) }}"
redis_node_bind_address: "{{ address }}"
redis_node_advertise_address: "{{ public_address if lookup('topology', 'apart', names=groups.zones) else '' }}"
redis_node_service_password: "{{ vault_redis_node_service_password }}"
redis_node_operator_password: "{{ vault_redis_node_operator_password }}"
redis_node_replica_password: "{{ vault_redis_node_replica_password }}"
redis_node_backup_password: "{{ vault_redis_node_backup_password }}"
# Only monitoring needs this password, and older vaults do not have it.
redis_node_metrics_password: "{{ vault_redis_node_metrics_password if exporters_monitors else '' }}"
# runbooks/rotate_secrets.yml sets these, so that nodes accept two passwords during a rotation. Otherwise they are
# empty.
redis_node_service_password_previous: "{{ vault_redis_node_service_password_previous }}"
redis_node_operator_password_previous: "{{ vault_redis_node_operator_password_previous }}"
redis_node_replica_password_previous: "{{ vault_redis_node_replica_password_previous }}"

app_image: "{{ images_locked.app | default('') }}"
app_region: "{{ region }}"
app_zone: "{{ zone }}"
app_nodes: "{{ regions[region].nodes }}"
app_peer_nodes: "{{ peer_nodes }}"
app_node_access: "{{ lookup('topology', 'node_access', nodes=regions[region].nodes) }}"
app_peer_region: "{{ region_other }}"
app_local_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) | map(attribute='name') }}"
app_redis_password: "{{ redis_node_service_password }}"
app_secret_key: "{{ vault_app_secret_key }}"
app_secret_key_previous: "{{ vault_app_secret_key_previous }}"
app_api_tokens: "{{ vault_app_api_tokens }}"
app_witness: >-
  {{ lookup('topology', 'address', name=witness_host, sources=[inventory_hostname]) ~ ':' ~ witness_port | int
  if witness_wanted | bool else '' }}
# Allow 25 round trips between zones, for large values and retries of conditional writes. Use at least 1 s, and at most
# the 2 s that a witness allows.
app_network_timeout_seconds: "{{ [1.0, [zone_round_trip_ms | int / 40, 2.0] | min] | max }}"
slow_round_trip_ms: "{{ zone_round_trip_ms | int }}"
app_failover_rpo_seconds: "{{ region_rpo_seconds | int }}"
redis_node_has_agent: "{{ region_other != '' }}"
app_monitors: "{{ monitoring_readers }}"
app_playbook_command: "{{ playbook_command }}"

# Must be the same in all zones: edges forward to each other on these ports, and clients keep them after a failover.
edge_cp_port: 5001
edge_ap_port: 5002
edge_image: "{{ images_locked.edge | default('') }}"
edge_zone: "{{ zone }}"
edge_bind_address: "{{ address }}"
edge_extra_addresses: "{{ load_balancer_addresses }}"
edge_replicas: "{{ app_replicas | int }}"
edge_peers: "{{ regions[region].edges | rejectattr('zone', 'eq', zone) }}"
edge_acme_names: "{{ acme_names }}"
pki_public_names: "{{ acme_names }}"
edge_proxy_networks: "{{ load_balancer_networks }}"
edge_direct_addresses: "{{ host_addresses if edge_proxy_networks else [] }}"

safeguards_zone:
  name: "{{ zone | string }}"
  domain: "{{ public_domain }}"
  nodes: "{{ redis_node_nodes }}"
  edge_address: "{{ address }}"
  edge_ports: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"]
  certificate_names: "{{ pki_subject_alternative_names }}"
  has_standby: "{{ region_other != '' }}"
  has_witness: "{{ app_witness != '' }}"

data_format_hosts: "{{ groups.zones }}"
data_format_nodes: "{{ redis_node_nodes | map(attribute='name') | list }}"

versions_images: {app: "{{ app_image }}", edge: "{{ edge_image }}"}
docker_engine_kept_images: "{{ versions_known | map(attribute='images') | list + [versions_images] }}"
app_version_history: "{{ versions_known }}"
versions_serving: "{{ groups.versions_serving | default([]) }}"
drill_edge_port: "{{ edge_cp_port | int }}"
drill_health_urls: ["https://{{ address }}:{{ edge_cp_port | int }}", "https://{{ address }}:{{ edge_ap_port | int }}"]
# Per-zone URLs, so that the clients that evaluate a new version can measure each zone separately.
drill_zones: >-
  {{ lookup('topology', 'edge_urls', edges=regions[region].edges | selectattr('host', 'in', versions_serving),
  cp=edge_cp_port | int, ap=edge_ap_port | int) }}

docker_engine_compose_files: >-
  {{ ['redis_node.yaml', 'app.yaml', 'edge.yaml'] + (['backup.yaml'] if backup_wanted | bool else [])
  + (['exporters.yaml'] if exporters_monitors else []) }}

redis_node_data_directory: /srv/holdfast/redis
backup_store_directory: /srv/holdfast/backup
backup_data_directory: "{{ redis_node_data_directory }}"
restore_data_directory: "{{ redis_node_data_directory }}"
restore_store_directory: "{{ backup_store_directory }}"
restore_region_data_directory: "{{ redis_node_data_directory }}"
leftovers_data_directory: "{{ redis_node_data_directory }}"
leftovers_store_directory: "{{ backup_store_directory }}"

exporters_containers: "{{ lookup('derived', 'exporters_containers') }}"
exporters_nodes: "{{ redis_node_nodes }}"
exporters_image: "{{ images_locked.edge | default('') }}"
exporters_nodes_image: "{{ images_locked.redis_node | default('') }}"
exporters_redis_password: "{{ redis_node_metrics_password }}"

backup_region: "{{ region }}"
backup_nodes: "{{ redis_node_nodes }}"
backup_redis_password: "{{ redis_node_backup_password }}"

restore_host_nodes: "{{ redis_node_nodes }}"
restore_peers: "{{ redis_node_peers }}"
restore_image: "{{ images_locked.app | default('') }}"
restore_region_host_nodes: "{{ redis_node_nodes }}"
restore_region_nodes: "{{ regions[region].nodes }}"

upkeep_region: "{{ region }}"
upkeep_nodes: "{{ redis_node_nodes | map(attribute='name') | list }}"
upkeep_zone: "{{ zone }}"
upkeep_urls: >-
  {{ ['https://' ~ address ~ ':' ~ edge_cp_port | int, 'https://' ~ address ~ ':' ~ edge_ap_port | int]
     if public_address != address else rotation_urls }}
# How long clients take to leave a drained zone: DNS notices within three seconds, and cached answers last for another
# TTL.
upkeep_names_seconds: >-
  {{ [7 + lookup('ansible.builtin.vars', 'dns_failover_ttl_seconds', default=3) | int if public_domain else 0,
  load_balancer_drain_seconds | int] | max }}

leftovers_nodes: "{{ redis_node_nodes | map(attribute='name') | list }}"
# Images to keep: the current ones, and those of the last three versions that are possible rollback targets.
leftovers_images: "{{ lookup('derived', 'leftovers_images') }}"

# Added to firewall_openings: access to a zone other than SSH. `any` means all sources, and `containers` this host's
# containers.
client_networks: >-
  {{ served_networks if 'any' in served_networks
  else [served_networks, host_networks, firewall_admin_networks] | flatten | unique }}
# The clients' networks. client_networks adds the host and admin networks, because other edges, monitors and runbooks
# connect too.
served_networks: [any]
zone_openings:
  - {name: edge, ports: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"], from: "{{ client_networks }}"}
  - name: redis_node
    ports: "{{ redis_node_nodes | map(attribute='port') }}"
    from: "{{ node_addresses + ['containers'] }}"
load_balancer_openings:
  - name: load_balancer
    ports: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"]
    from: "{{ load_balancer_networks }}"

# Added to pki_certificates. One key and certificate per service, readable only by its container's user.
zone_certificates:
  - {name: redis_node, owner: 10002}
  - {name: app, owner: 10001}
  - {name: edge, owner: 10003}
backup_certificates:
  - {name: backup, owner: 10002}

# A zone's edge is also reached by its DNS names, and through a load balancer.
pki_subject_alternative_names: "{{ lookup('derived', 'zone_certificate_names') }}"

# The TLS endpoints that runbooks/rotate_certificates.yml checks.
pki_edge_endpoints:
  - {name: edge, address: "{{ address }}", port: "{{ edge_cp_port | int }}"}
  - {name: edge, address: "{{ address }}", port: "{{ edge_ap_port | int }}"}
pki_node_endpoints: "{{ lookup('topology', 'node_endpoints', nodes=redis_node_nodes) }}"
