# Role variables derived from the inventory. A variable that the inventory sets always wins (precedence in ansible.cfg).
# lookup('derived', NAME) calls the function NAME in lib/holdfast_ops/derived.

# Defaults for what an inventory may leave out. plugins/lookup/topology.py derives them from the groups and hosts. Use
# that lookup instead of hostvars in any variable that is read for another host: Ansible does not provide hostvars while
# it evaluates hostvars[host].name.
given_hosts: "{{ lookup('topology', 'hosts') }}"
# Without main_region, the order of the inventory's hosts decides which region is the main one. Preflight advises
# setting it.
main_region_assumed: "{{ main_region | string if main_region is defined else lookup('topology', 'first_region') }}"
regions: "{{ lookup('topology', 'regions', main=main_region_assumed) }}"
region_active_at_first: "{{ main_region_assumed }}"
region_rpo_seconds: 300
# The slowest round trip between two zones of a region, if they are separate sites. See docs/layouts.md.
zone_round_trip_ms: 0
# ansible_host is for SSH only. Services listen on address; clients and the control machine connect to public_address.
# See docs/networks.md.
address: "{{ ansible_host | default(inventory_hostname) }}"
public_address: "{{ address }}"
private_network: ""
host_addresses: >-
  {{ lookup('topology', 'addresses', names=given_hosts | list, source=inventory_hostname) | map(attribute='address')
  | list }}
host_networks: "{{ host_addresses }}"
load_balancer_names: []
load_balancer_networks: []
load_balancer_addresses: []
load_balancer_drain_seconds: >-
  {{ 90 if load_balancer_names or load_balancer_networks or load_balancer_addresses else 0 }}
# Without a domain there are no DNS records, and clients use the edges' addresses.
public_domain: ""
# The zones' edge_cp_port and edge_ap_port, for use on any host.
client_ports:
  cp: "{{ lookup('topology', 'edge_port', mode='cp') }}"
  ap: "{{ lookup('topology', 'edge_port', mode='ap') }}"
firewall_ssh_port: 22
extra_ca_certificates: ""
baseline_keeps_time: true
audit_owns_kernel: true
app_replicas: 2
registry_address: >-
  {{ lookup('topology', 'address', name=groups.operations | first, sources=given_hosts | list) }}:{{ registry_port
  | int }}
backup_wanted: true
# URL of the backup server on the operations host.
operations_repository: >-
  rest:https://{{ lookup('topology', 'address', name=groups.operations | first,
  sources=[inventory_hostname]) }}:{{ backup_server_port | int }}/
backup_repository: "{{ operations_repository }}"
drills_allowed: false
# Overrides refusals of a harmful change; pass it with -e. See docs/changes.md.
accept_changes: ""
# Patterns for the variables, groups, hosts and files that belong to other programs, and so get no warning.
foreign_names: []

# Each operator's own directory for this inventory: logs, copies of the run records, and tokens to hand out.
# The default is for inventories that name none; playbooks/secrets.yml refuses a directory that belongs to another
# inventory.
folder_state_directory: "{{ lookup('ansible.builtin.env', 'HOME') }}/holdfast-{{ inventory_dir | basename }}"
kept_directory: "{{ production_state_dir | default(folder_state_directory) | expanduser }}"
evidence_directory: "{{ kept_directory }}/evidence"
rotation_handout_directory: "{{ kept_directory }}/tokens"

# Shared state lives in the inventory (docs/team.md). Older deployments keep the CA and the runbooks' token in
# kept_directory until `holdfast-deploy move-state` moves them.
ca_directory: >-
  {{ kept_directory if (inventory_dir ~ '/pki/ca.key') is not file and (kept_directory ~ '/pki') is directory
  else inventory_dir }}/pki
pki_ca_file: "{{ ca_directory }}/ca.pem"
pki_ca_key_file: "{{ ca_directory }}/ca.key"
state_in_inventory: "{{ pki_ca_key_file.startswith(inventory_dir ~ '/') }}"
baseline_operators_directory: "{{ inventory_dir }}/operators"
baseline_known_hosts_file: "{{ inventory_dir ~ '/known_hosts' if state_in_inventory else '' }}"
drill_authorization_file: >-
  {{ lookup('secret_file', kept_directory ~ '/runbooks.token', secret=vault_drill_token) if vault_drill_token is defined
     else kept_directory ~ '/tokens/runbooks' }}

# The command that runs a playbook on this inventory, with <playbook> in place of the playbook's path. Alerts, their
# pages and `holdfast health` print commands in this form.
playbook_command: >-
  {%- set root, inventory = ansible_config_file | default('/', true) | dirname | realpath, inventory_dir | realpath -%}
  {%- if (root ~ '/pyproject.toml') is exists -%} ansible-playbook <playbook>
  -i {{ (inventory | relpath(root) if inventory.startswith(root ~ '/') else inventory) | quote }} {%- else -%}
  holdfast-deploy <playbook> -i {{ inventory | quote }} {%- endif -%}

# The deployed images' digests and SBOMs. playbooks/images.yml writes both when it builds and pushes images; commit them
# with the source change.
images_lock_file: "{{ inventory_dir }}/images.lock.yml"
images_sbom_directory: "{{ inventory_dir }}/sbom"
images_locked: >-
  {{ lookup('ansible.builtin.file', images_lock_file, errors='ignore') | default('{}', true) | from_yaml }}
images_registry_address: "{{ registry_address }}"
images_registry_username: "{{ registry_username }}"
images_registry_password: "{{ registry_password }}"
images_extra_ca_certificates: "{{ extra_ca_certificates }}"

# The version history. It is in the inventory directory, so it is formatted as an inventory without hosts.
versions_file: "{{ images_lock_file | dirname }}/versions.lock.yml"
versions_on_file: >-
  {{ (lookup('ansible.builtin.file', versions_file, errors='ignore') | default('{}', true) | from_yaml).versions.vars
  | default({}) }}
versions_known: "{{ versions_on_file.known | default([]) }}"
data_format_recorded: "{{ versions_on_file.data_format | default(1) }}"
versions_data_format: "{{ data_format_recorded | int }}"
versions_locked: "{{ images_locked }}"
versions_judged_file: "{{ drill_directory }}/judged.json"
images_left: "{{ versions_known | selectattr('left', 'defined') | list }}"

registry_port: 5000
registry_username: holdfast
registry_password: "{{ vault_registry_password }}"
docker_engine_registry_address: "{{ registry_address }}"
docker_engine_registry_username: "{{ registry_username }}"
docker_engine_registry_password: "{{ registry_password }}"
docker_engine_registry_ca_file: "{{ pki_ca_file }}"

baseline_extra_ca_certificates: "{{ extra_ca_certificates }}"

# The addresses of both regions' Redis nodes as this host sees them, both as destinations and as sources of connections.
node_addresses: "{{ lookup('topology', 'node_addresses', regions=regions, source=inventory_hostname) }}"

# Whether a service listens on `address`. If so, that address must be assigned to one of the host's interfaces.
binds_own_address: >-
  {{ address in ([redis_node_bind_address, edge_bind_address] if 'zones' in group_names else [])
  + ([exporters_bind_address] if exporters_monitors else []) }}
network_round_trip_ms: "{{ zone_round_trip_ms | string }}"
network_host:
  address: "{{ address }}"
  public_address: "{{ public_address }}"
  private_network: "{{ private_network | default('') | string }}"
  ssh_host: "{{ ansible_host | default(inventory_hostname) }}"
  ssh_port: "{{ firewall_ssh_port | int }}"
  region: "{{ region if 'zones' in group_names else '' }}"
  edge_port: "{{ edge_cp_port | int if 'zones' in group_names else 0 }}"
  binds_address: "{{ binds_own_address }}"
  openings: "{{ firewall_openings + firewall_builtin_openings }}"

# Image names contain registry_address, so all hosts use the same one. If it is public, the hosts in the registry's own
# network redirect it to the registry's private address.
firewall_redirects: >-
  {%- set registry, routes = registry_address.rpartition(':'), lookup('topology', 'routes',
  source=inventory_hostname) -%} {{ [{'address': registry[0], 'port': registry[2] | int, 'to': routes[registry[0]]}]
  if registry[0] in routes else [] }}

# Every name and address that clients use for this host. TLS verification fails for any that is missing.
pki_subject_alternative_names: "{{ host_names }}"
host_names: >-
  {{ ['DNS:' ~ inventory_hostname, 'IP:' ~ address, 'DNS:localhost', 'IP:127.0.0.1']
  + (['IP:' ~ public_address] if public_address != address else []) }}
pki_ca_passphrase: "{{ vault_pki_ca_passphrase }}"

# Three hosts store the others' future certificates, so that each host has at least two to renew from. See
# docs/certificates.md.
certificate_distributors: >-
  {{ ((groups.name_servers | default([]) + monitors_there + groups.operations + groups.zones) | select('in', pki_hosts)
  | unique)[:3] }}
pki_hosts: "{{ (groups.zones + groups.operations) | unique }}"
pki_distributors: "{{ lookup('topology', 'addresses', names=certificate_distributors, source=inventory_hostname) }}"
pki_port: 8200
# These ports are kept separate from firewall_openings, because inventories from the first release override that
# variable.
firewall_builtin_openings: "{{ lookup('derived', 'firewall_builtin_openings') }}"

# Optional: publicly trusted certificates for the edges, ordered by the first name server.
acme_directory_url: ""
acme_names: "{{ ['cp.' ~ public_domain, 'ap.' ~ public_domain] if acme_directory_url else [] }}"
acme_host: "{{ groups.name_servers | default([]) | first | default('') }}"
acme_key_file: "{{ pki_ca_key_file | dirname }}/acme.key"
acme_key_passphrase: "{{ pki_ca_passphrase }}"
# The CAs that runbooks trust. The private CA is included because the edges serve its certificate until the first ACME
# order succeeds.
acme_trusted_cas: |
  {{ lookup('ansible.builtin.file', pki_ca_file, errors='ignore') | default('', true) }}
  {{ lookup('ansible.builtin.pipe', ansible_playbook_python | quote ~ ' -m certifi -c')
     | regex_replace('(?m)^#.*', '') }}
  {{ lookup('given_pem', extra_ca_certificates) if extra_ca_certificates else '' }}

# Optional: automatic failover, with a witness on the operations host. See docs/automatic-failover.md.
witness_wanted: false
witness_host: "{{ groups.operations | first }}"
witness_here: "{{ witness_wanted | bool and inventory_hostname == witness_host }}"
witness_port: 6379
docker_engine_compose_files: "{{ ['witness.yaml'] if witness_here else [] }}"
failover_by_itself: "{{ by | default('') in ['agents', 'itself'] }}"
evidence_allows_failover: "{{ failover_by_itself }}"
evidence_pause_seconds: "{{ 300 if witness_wanted | bool else 0 }}"

# A host's open ports, certificates and services are the union over its groups. Each group's file in this directory
# defines its share.
firewall_openings: "{{ service_openings }}"
firewall_extra_openings: []
# Port 53 is included so that removing the last name server is refused.
firewall_service_ports: >-
  {{ service_openings | map(attribute='ports') | flatten + ([] if groups.name_servers | default([]) else [53]) }}
service_openings: "{{ lookup('derived', 'service_openings') }}"
pki_certificates: "{{ lookup('derived', 'pki_certificates') }}"
# For runbooks/rotate_certificates.yml: the roles whose services use certificates, and the endpoints that serve them.
pki_roles: "{{ lookup('derived', 'pki_roles') }}"
pki_endpoints: "{{ lookup('derived', 'pki_endpoints') }}"

backup_image: "{{ images_locked.app | default('') }}"
backup_server_port: 8100
backup_server_wanted: "{{ backup_wanted | bool and backup_repository is match('rest:') }}"
backup_repository_password: "{{ vault_backup_repository_password }}"
backup_server_secret: "{{ vault_backup_server_secret }}"
backup_ca_file: "{{ pki_ca_file }}"
# An S3 service usually has a publicly trusted certificate. An inventory that names another CA trusts that one alone.
backup_trusts_system_cas: "{{ backup_repository is match('s3:') and backup_ca_file == pki_ca_file }}"
# Retention of the audit log archive, in days; 0 disables it. The archive is stored with the backups, so it needs
# backup_wanted.
logs_archive_days: 400
logs_archive_wanted: "{{ backup_wanted | bool and logs_archive_days | int > 0 }}"

# The hosts in the group monitors scrape every host (playbooks/monitoring.yml). Without a monitor, no exporter is
# installed and no port opened.
monitoring_wanted: true
monitors_there: "{{ groups.monitors | default([]) if monitoring_wanted | bool else [] }}"
exporters_monitors: "{{ lookup('topology', 'addresses', names=monitors_there, source=inventory_hostname) }}"
exporters_bind_address: "{{ address }}"
exporters_host_port: 9100
exporters_containers_port: 9101
monitor_openings: "{{ lookup('derived', 'monitor_openings') }}"
monitor_certificates: "{{ [{'name': 'monitoring', 'owner': 10003}] if exporters_monitors else [] }}"
monitor_pki_roles: "{{ lookup('derived', 'monitor_pki_roles') }}"

# Where audit logs are collected: {region: monitor}. Hosts of a region without a monitor send their logs to a monitor
# outside the regions or, if there is none, to the first monitor.
logs_monitors: "{{ lookup('topology', 'log_collectors', monitors=monitors_there) }}"
logs_fallback_monitor: "{{ logs_monitors[''] | default(logs_monitors.values() | first | default('')) }}"
logs_monitor: "{{ logs_monitors[region | default('')] | default(logs_fallback_monitor) }}"
logs_collector: >-
  {{ lookup('topology', 'addresses', names=[logs_monitor], source=inventory_hostname) | first if logs_monitors
  else {} }}
logs_port: 6514
logs_hides_addresses: "{{ region | default('') not in logs_monitors }}"

# Scrape targets and alert thresholds follow. If you use your own Prometheus (exporters_monitors is set, and no host is
# a monitor), playbooks/monitoring.yml writes its configuration to this directory on the control machine.
monitoring_files_directory: >-
  {{ inventory_dir ~ '/monitoring' if exporters_monitors and not monitors_there else '' }}
monitoring_monitors: "{{ exporters_monitors }}"
monitoring_host_port: "{{ exporters_host_port | int }}"
monitoring_containers_port: "{{ exporters_containers_port | int }}"
monitoring_edge_cp_port: "{{ client_ports.cp }}"
monitoring_edge_ap_port: "{{ client_ports.ap }}"
monitoring_domain: "{{ public_domain or 'localhost' }}"  # used only to probe name servers
monitoring_playbook_command: "{{ playbook_command }}"
monitoring_data_directories: "{{ lookup('derived', 'data_directories') | unique }}"

# The scrape targets of every host in both regions.
monitoring_hosts: "{{ lookup('topology', 'scrape_targets', source=inventory_hostname) }}"
# TLS endpoints to probe for the certificates that the edges' health probes do not see: those of the nodes, the registry
# and the backups' server, and edge_certificate_file.
monitoring_tls: >-
  {{ lookup('topology', 'tls_targets', hosts=monitoring_hosts, source=inventory_hostname,
     operations_ports=[registry_port | int] + ([backup_server_port | int] if backup_server_wanted | bool else [])) }}
monitoring_name_servers: >-
  {{ lookup('topology', 'addresses', names=groups.name_servers | default([]), source=inventory_hostname) }}

# Alert thresholds, derived from other roles' settings or defaults.
monitoring_max_staleness_ms: "{{ lookup('ansible.builtin.vars', 'app_max_staleness_ms', default=5000) | int }}"
# Must match the threshold that `holdfast slow` uses (app/src/holdfast/slow).
monitoring_latency_ms: "{{ (500 + 6.25 * zone_round_trip_ms | int) | int }}"
monitoring_rpo_seconds: "{{ region_rpo_seconds | int }}"
monitoring_backup_seconds: >-
  {{ (lookup('ansible.builtin.vars', 'backup_aof_minutes', default=4) | int * 60) if backup_wanted | bool else 0 }}
monitoring_keeps_time: "{{ lookup('ansible.builtin.vars', 'baseline_keeps_time', default=true) | bool }}"

# The drill client runs on the control machine and connects like any other client: through DNS, if there is a domain.
drill_directory: >-
  {{ evidence_directory }}/{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name
  | default('none') }}
drill_urls:
  cp: "https://{{ 'cp.' ~ public_domain if public_domain else asked_edge }}:{{ client_ports.cp }}"
  ap: "https://{{ 'ap.' ~ public_domain if public_domain else asked_edge }}:{{ client_ports.ap }}"
# The edge that the drill client uses if there is no domain: the first edge of the runbook's target region, or else of
# the initially active region.
asked_edge: "{{ (public_edges[to if to | default('') in regions else region_active_at_first] | first).address }}"
public_edges: "{{ lookup('topology', 'public_edges', regions=regions) }}"
drill_edge_addresses: "{{ (public_edges | default({})).values() | flatten | map(attribute='address') | list }}"
drill_edge_port: "{{ client_ports.cp }}"
drill_ca_file: >-
  {{ lookup('secret_file', kept_directory ~ '/trusted.pem', secret=acme_trusted_cas) if acme_names else pki_ca_file }}
# The monitors that drills contact, to silence alerts and to record which ones fired.
monitoring_asked: "{{ lookup('topology', 'public', records=exporters_monitors, key='name') if monitors_there else [] }}"
monitoring_password: "{{ vault_monitoring_password if exporters_monitors else '' }}"
# The Prometheus login for `holdfast health` on the hosts. Its password is a hash, so it does not reveal
# monitoring_password.
monitoring_readers: >-
  {{ {'addresses': lookup('derived', 'prometheus_urls'), 'username': 'hosts',
     'password': ('hosts read ' ~ monitoring_password) | hash('sha256')} if monitors_there else {} }}
monitoring_ca_file: "{{ pki_ca_file }}"
monitoring_silenced: "{{ monitoring_hosts | map(attribute='region') | select | unique + ['none'] }}"
monitoring_silence_reason: "{{ reason | default('planned work') }}"
monitoring_fault: "{{ (lookup('ansible.builtin.file', drill_directory ~ '/record.json') | from_json).fault }}"
monitoring_since: "{{ monitoring_fault.at }}"
monitoring_outage_seconds: "{{ (drill_report_result.stdout | from_json).rto_seconds | default(0, true) }}"
monitoring_away: "{{ region_other if monitoring_fault.kind in ['power', 'partition', 'link'] else '' }}"
monitoring_link_cut: "{{ monitoring_fault.kind == 'link' }}"
# A recovered region's unreplicated writes are exported here before the resync overwrites them.
region_export_file: "{{ drill_directory }}/only-there.jsonl"
drill_replay_file: "{{ region_export_file }}"
evidence_drills_allowed: "{{ drills_allowed }}"
evidence_metrics_hosts: >-
  {{ (groups.operations + (monitors_there if zone_round_trip_ms | int and regions | length == 1 else [])) | unique }}
evidence_addresses: "{{ lookup('topology', 'zone_addresses') }}"
evidence_records_hosts: "{{ monitors_there }}"
evidence_records_directory: "{{ monitoring_records_directory }}"
monitoring_records_directory: /var/lib/holdfast-records

# For runbooks/rotate_secrets.yml: where the secrets are stored, and the endpoints that must reject the old ones.
rotation_store: "{{ inventory_dir }}/group_vars/all/vault.yml"
rotation_names: "{{ dict(rotation_variables | zip(rotation_variables | map('regex_replace', '^', 'vault_'))) }}"
rotation_variables:
  - app_secret_key
  - app_secret_key_previous
  - app_api_tokens
  - redis_node_service_password
  - redis_node_service_password_previous
  - redis_node_operator_password
  - redis_node_operator_password_previous
  - redis_node_replica_password
  - redis_node_replica_password_previous
  - registry_password
rotation_ca_file: "{{ pki_ca_file }}"
rotation_nodes: "{{ redis_node_nodes | default([]) | map(attribute='name') | list }}"
rotation_urls: >-
  {{ ['https://' ~ public_address ~ ':' ~ edge_cp_port | int, 'https://' ~ public_address ~ ':' ~ edge_ap_port | int]
     if inventory_hostname in groups.zones else [] }}
rotation_registry_address: "{{ registry_address if inventory_hostname in groups.operations else '' }}"
rotation_registry_username: "{{ registry_username }}"
rotation_roles: "{{ lookup('derived', 'rotation_roles') }}"

# Expected values for the checklist (playbooks/verify.yml), from the variables that configured the hosts. The checklist
# reads drill records from the directory of verify_report_file.
verify_from: "{{ lookup('topology', 'neighbour', name=inventory_hostname) }}"
verify_address: "{{ lookup('topology', 'address', name=inventory_hostname, sources=[verify_from]) }}"
verify_public_address: "{{ public_address if public_address != address else verify_address }}"
verify_source_address: >-
  {{ lookup('topology', 'address', name=verify_from, sources=[inventory_hostname])
     if lookup('topology', 'apart', names=[inventory_hostname, verify_from]) else '' }}
verify_openings: "{{ firewall_openings | default([]) + firewall_extra_openings }}"
verify_builtin_openings: "{{ firewall_builtin_openings }}"
verify_admin_networks: "{{ firewall_admin_networks }}"
verify_ssh_port: "{{ firewall_ssh_port | int }}"
verify_ca_file: "/etc/docker/certs.d/{{ registry_address }}/ca.crt"
verify_keeps_time: "{{ baseline_keeps_time | bool }}"
verify_owns_kernel: "{{ audit_owns_kernel | bool }}"
verify_edge_ports: "{{ [edge_cp_port | int, edge_ap_port | int] if inventory_hostname in groups.zones else [] }}"
verify_registry_port: "{{ registry_port | int if inventory_hostname in groups.operations else 0 }}"
verify_images: >-
  {{ images_locked | dict2items | rejectattr('key', 'eq', 'sources') | items2dict
  if inventory_hostname in groups.operations else {} }}
verify_backup_nodes: >-
  {{ redis_node_nodes | map(attribute='name') | list if inventory_hostname in groups.zones else [] }}
verify_proves_restores: "{{ inventory_hostname in groups.operations }}"
verify_report_file: "{{ evidence_directory }}/verify.json"

# For the runbooks that take hosts down.
upkeep_regions: "{{ regions }}"
upkeep_witness_host: "{{ witness_host }}"
upkeep_name_servers: >-
  {{ lookup('topology', 'addresses', names=groups.name_servers | default([]), source=inventory_hostname) }}
upkeep_domain: >-
  {{ public_domain if upkeep_name_servers
  and hostvars[groups.name_servers | first].dns_failover_provider | default('gdnsd') == 'gdnsd' else '' }}
# Every host's address as seen from the host being replaced. The viewpoint matters because two private networks may
# contain the same address.
upkeep_addresses: >-
  {{ lookup('topology', 'address_by_host', source=host if host | default('') in groups.all else inventory_hostname) }}
upkeep_only_here: "{{ lookup('derived', 'upkeep_only_here') }}"

inspection_expected:
  units: "{{ lookup('derived', 'inspected_units') }}"
  compose_files: "{{ docker_engine_compose_files }}"
safeguards_zone_hosts: "{{ groups.zones }}"
