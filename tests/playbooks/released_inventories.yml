---
# yamllint disable rule:line-length
# The inventories of commit f06a5c5, file by file, as operators have copied them.
lab/group_vars/all/audit.yml: |
  # The lab's hosts are containers on one kernel, which takes audit rules from none of them.
  audit_owns_kernel: false
lab/group_vars/all/backup.yml: |
  # Off for speed. To try backups: site.yml with -e backup_wanted=true.
  backup_wanted: false
  backup_image: "{{ images_locked.app | default('') }}"
  backup_repository: "rest:https://{{ lab_address_prefix }}.15:8100/"
  backup_server_wanted: "{{ backup_wanted | bool and backup_repository is match('rest:') }}"
  backup_repository_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/backup_repository_password') }}"
  backup_server_secret: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/backup_server_secret') }}"
  backup_ca_file: "{{ pki_ca_file }}"
lab/group_vars/all/baseline.yml: |
  # PEM file on the control machine with the private CAs of this network, for hosts and image builds; "" for none.
  # The lab hands on those an administrator added to this machine.
  extra_ca_certificates: "{{ lookup('ansible.builtin.fileglob', lab_state_dir ~ '/extra_ca.pem') }}"

  baseline_extra_ca_certificates: "{{ extra_ca_certificates }}"

  # The lab's hosts share this machine's clock and kernel, so they set neither: of the kernel only what is each host's own (net.*),
  # and what Redis needs, which bin/lab down puts back.
  baseline_keeps_time: false
  baseline_sysctl:
    vm.overcommit_memory: 1
    net.core.somaxconn: 4096
    net.ipv4.tcp_syncookies: 1
    net.ipv4.conf.all.accept_redirects: 0
    net.ipv4.conf.all.send_redirects: 0
    net.ipv4.conf.all.accept_source_route: 0
    net.ipv6.conf.all.accept_redirects: 0
lab/group_vars/all/docker_engine.yml: |
  docker_engine_registry_address: "{{ registry_address }}"
  docker_engine_registry_username: "{{ registry_username }}"
  docker_engine_registry_password: "{{ registry_password }}"
  docker_engine_registry_ca_file: "{{ pki_ca_file }}"
lab/group_vars/all/drill.yml: |
  # The client of drills: it asks the public names as everybody does, from the control machine.
  drill_directory: "{{ evidence_directory }}/{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('none') }}"
  drill_urls: {cp: "https://cp.{{ public_domain }}:5001", ap: "https://ap.{{ public_domain }}:5002"}
  drill_ca_file: "{{ pki_ca_file }}"
  drill_authorization_file: "{{ lab_state_dir }}/tokens/write"
  drill_resolvers: ["{{ lab_address_prefix }}.15", "{{ lab_address_prefix }}.14"]
  # A host of the lab is a container of this machine, and without power when it is killed.
  drill_power_off_command: docker kill

  # What only a returned region holds, exported before it is overwritten.
  region_export_file: "{{ drill_directory }}/only-there.jsonl"
  drill_replay_file: "{{ region_export_file }}"
lab/group_vars/all/evidence.yml: |
  # Where runbooks record what they did, and whether drills, which break things on purpose, may run here.
  evidence_directory: "{{ lab_state_dir | realpath }}/evidence"
  evidence_drills_allowed: "{{ drills_allowed }}"
  drills_allowed: true
  # After each drill its numbers are there to be scraped.
  evidence_metrics_hosts: "{{ groups.operations }}"
lab/group_vars/all/firewall.yml: |
  # This machine's own address on the lab's network.
  firewall_admin_networks: ["{{ lab_address_prefix }}.1"]
  firewall_ssh_port: 22
lab/group_vars/all/images.yml: |
  # Which image each service runs, by digest. playbooks/images.yml builds and pushes, and writes this file.
  images_lock_file: "{{ lab_state_dir }}/images.lock.yml"
  images_locked: "{{ lookup('ansible.builtin.file', images_lock_file, errors='ignore') | default('{}', true) | from_yaml }}"
  images_sbom_directory: "{{ lab_state_dir }}/sbom"

  images_registry_address: "{{ registry_address }}"
  images_extra_ca_certificates: "{{ extra_ca_certificates }}"
  images_registry_username: "{{ registry_username }}"
  images_registry_password: "{{ registry_password }}"
lab/group_vars/all/logs.yml: |
  # How long a host keeps its audit log, in days.
  logs_audit_days: 90
lab/group_vars/all/pki.yml: |
  # The CA stays on the control machine; its key is encrypted.
  pki_ca_file: "{{ lab_state_dir }}/pki/ca.pem"
  pki_ca_key_file: "{{ lab_state_dir }}/pki/ca.key"
  pki_ca_passphrase: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/pki_ca_passphrase') }}"
  pki_subject_alternative_names:
    - "DNS:{{ inventory_hostname }}"
    - "IP:{{ ansible_host }}"
    - "DNS:localhost"
    - "IP:127.0.0.1"
lab/group_vars/all/regions.yml: |
  # Which region is active when the system is made. Afterwards only runbooks change it, and playbooks keep what they find.
  region_active_at_first: east

  # Clients use cp.<public_domain> and ap.<public_domain>, which lead to the active region's edges.
  public_domain: holdfast.test

  # A fail-over that would lose more seconds of acknowledged writes than this is refused until the operator accepts it.
  region_rpo_seconds: 300

  # The nodes of each region, one for each zone, under the same names: every node of the standby region follows its namesake. The lab's
  # standby region is one host with three nodes.
  regions:
    east:
      nodes:
        - {name: db_g1, host: lab-a1, address: "{{ lab_address_prefix }}.11", port: 6379}
        - {name: db_g2, host: lab-b1, address: "{{ lab_address_prefix }}.12", port: 6379}
        - {name: db_g3, host: lab-c1, address: "{{ lab_address_prefix }}.13", port: 6379}
      # The zones' edges, which hand requests to each other when their own zone has nothing ready.
      edges:
        - {zone: a, host: lab-a1, address: "{{ lab_address_prefix }}.11"}
        - {zone: b, host: lab-b1, address: "{{ lab_address_prefix }}.12"}
        - {zone: c, host: lab-c1, address: "{{ lab_address_prefix }}.13"}
    west:
      nodes:
        - {name: db_g1, host: lab-dr1, address: "{{ lab_address_prefix }}.14", port: 6379}
        - {name: db_g2, host: lab-dr1, address: "{{ lab_address_prefix }}.14", port: 6380}
        - {name: db_g3, host: lab-dr1, address: "{{ lab_address_prefix }}.14", port: 6381}
      edges:
        - {zone: d, host: lab-dr1, address: "{{ lab_address_prefix }}.14"}
lab/group_vars/all/registry.yml: |
  registry_address: "{{ lab_address_prefix }}.15:5000"
  registry_username: holdfast
  registry_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/registry_password') }}"
lab/group_vars/all/rotation.yml: |
  # Where runbooks/rotate_secrets.yml finds the secrets, and where it tries the old ones.
  rotation_store: "{{ lab_state_dir | realpath }}/secrets"
  rotation_names:
    app_secret_key: secret_key
    app_secret_key_previous: secret_key_previous
    app_api_tokens: api_tokens.json
    redis_node_service_password: redis_service_password
    redis_node_service_password_previous: redis_service_password_previous
    redis_node_operator_password: redis_operator_password
    redis_node_operator_password_previous: redis_operator_password_previous
    redis_node_replica_password: redis_replica_password
    redis_node_replica_password_previous: redis_replica_password_previous
    registry_password: registry_password
  rotation_handout_directory: "{{ lab_state_dir | realpath }}/tokens"

  rotation_ca_file: "{{ pki_ca_file }}"
  rotation_nodes: "{{ redis_node_nodes | default([]) | map(attribute='name') | list }}"
  rotation_urls: "{{ ['https://' ~ ansible_host ~ ':5001', 'https://' ~ ansible_host ~ ':5002'] if inventory_hostname in groups.serving else [] }}"
  rotation_registry_address: "{{ registry_address if inventory_hostname in groups.operations else '' }}"
  rotation_registry_username: "{{ registry_username }}"

  # What a host has to do with the secrets.
  rotation_roles: "{{ ['redis_node', 'app', 'docker_engine'] if inventory_hostname in groups.serving else ['registry', 'docker_engine'] }}"
lab/group_vars/all/verify.yml: |
  verify_address: "{{ ansible_host }}"
  verify_openings: "{{ firewall_openings | default([]) }}"
  verify_admin_networks: "{{ firewall_admin_networks }}"
  verify_ssh_port: "{{ firewall_ssh_port }}"
  verify_ca_file: "/etc/docker/certs.d/{{ registry_address }}/ca.crt"
  verify_keeps_time: "{{ baseline_keeps_time }}"
  verify_owns_kernel: "{{ audit_owns_kernel }}"
  verify_edge_ports: "{{ [5001, 5002] if inventory_hostname in groups.serving else [] }}"
  verify_registry_port: "{{ 5000 if inventory_hostname in groups.operations else 0 }}"
  verify_images: "{{ images_locked | dict2items | rejectattr('key', 'eq', 'sources') | items2dict if inventory_hostname in groups.operations else {} }}"
  verify_backup_nodes: "{{ redis_node_nodes | map(attribute='name') | list if inventory_hostname in groups.serving else [] }}"
  verify_proves_restores: "{{ inventory_hostname in groups.operations }}"
  verify_report_file: "{{ lab_state_dir }}/evidence/verify.json"
lab/group_vars/lab/connection.yml: |
  # How the lab's hosts are reached; user, key and known hosts come from state.py.
  ansible_host: "{{ lab_address_prefix }}.{{ lab_host_number }}"
lab/group_vars/name_servers/dns_failover.yml: |
  dns_failover_domain: "{{ public_domain }}"
  dns_failover_initial_region: "{{ region_active_at_first }}"
  dns_failover_name_servers:
    - {name: ns1.holdfast.test, address: "{{ lab_address_prefix }}.15"}
    - {name: ns2.holdfast.test, address: "{{ lab_address_prefix }}.14"}
  dns_failover_bind_address: "{{ ansible_host }}"
  dns_failover_ca_file: "{{ pki_ca_file }}"
  dns_failover_regions: "{{ dict(regions.keys() | zip(regions.values() | map(attribute='edges'))) }}"
lab/group_vars/name_servers/firewall.yml: |
  # Part of firewall_openings of every host that is a name server: see firewall.yml of the groups operations and serving.
  name_server_openings:
    - {name: dns, ports: [53], from: [any]}
    - {name: dns_udp, ports: [53], protocol: udp, from: [any]}
lab/group_vars/name_servers/pki.yml: |
  # Part of pki_roles of every host that is a name server: its watch trusts the edges by the CA.
  name_server_pki_roles: [{role: dns_failover, tasks_from: authority}]
lab/group_vars/operations/backup.yml: |
  backup_server_users: "{{ groups.serving }}"
lab/group_vars/operations/docker_engine.yml: |
  docker_engine_builds_images: true
lab/group_vars/operations/firewall.yml: |
  firewall_openings: "{{ registry_openings + name_server_openings | default([]) + (backup_openings if backup_server_wanted else []) }}"
  registry_openings:
    - {name: registry, ports: [5000], from: ["{{ lab_address_prefix }}.0/24"]}

  # Backups come from the hosts with nodes, of both regions.
  backup_openings:
    - name: backup
      ports: [8100]
      from: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='address') | unique }}"
lab/group_vars/operations/pki.yml: |
  pki_certificates: "{{ operations_certificates + (backup_certificates if backup_server_wanted else []) }}"
  operations_certificates:
    - {name: registry, owner: 0}
  backup_certificates:
    - {name: backup, owner: 0}

  # The roles whose services use them, and where they show them: for runbooks/rotate_certificates.yml.
  pki_roles: >-
    {{ [{'role': 'registry'}, {'role': 'docker_engine'}] + ([{'role': 'backup', 'tasks_from': 'server'}] if backup_server_wanted else [])
       + name_server_pki_roles | default([]) }}
  pki_endpoints: "{{ operations_endpoints + (backup_endpoints if backup_server_wanted else []) }}"
  operations_endpoints:
    - {name: registry, address: "{{ ansible_host }}", port: 5000}
  backup_endpoints:
    - {name: backup, address: "{{ ansible_host }}", port: 8100}
lab/group_vars/region_east/region.yml: |
  region: east
  region_other: west
lab/group_vars/region_west/region.yml: |
  region: west
  region_other: east
lab/group_vars/serving/app.yml: |
  app_image: "{{ images_locked.app | default('') }}"
  app_region: "{{ region }}"
  app_zone: "{{ zone }}"
  app_nodes: "{{ regions[region].nodes }}"
  app_peer_nodes: "{{ regions[region_other].nodes | default([]) }}"
  app_local_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) | map(attribute='name') }}"
  app_replicas: 2
  app_redis_password: "{{ redis_node_service_password }}"
  app_secret_key: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/secret_key') }}"
  app_secret_key_previous: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/secret_key_previous', errors='ignore') | default('', true) }}"
  app_api_tokens: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/api_tokens.json') | from_json }}"
lab/group_vars/serving/backup.yml: |
  backup_region: "{{ region }}"
  backup_nodes: "{{ redis_node_nodes }}"
  backup_redis_password: "{{ redis_node_backup_password }}"
lab/group_vars/serving/docker_engine.yml: |
  docker_engine_compose_files: "{{ ['redis_node.yaml', 'app.yaml', 'edge.yaml'] + (['backup.yaml'] if backup_wanted | bool else []) }}"
lab/group_vars/serving/edge.yml: |
  edge_image: "{{ images_locked.edge | default('') }}"
  edge_zone: "{{ zone }}"
  edge_bind_address: "{{ ansible_host }}"
  edge_replicas: "{{ app_replicas }}"
  edge_peers: "{{ regions[region].edges | rejectattr('zone', 'eq', zone) }}"
lab/group_vars/serving/firewall.yml: |
  firewall_openings: "{{ zone_openings + name_server_openings | default([]) }}"
  zone_openings:
    - {name: edge, ports: [5001, 5002], from: [any]}
    - name: redis_node
      ports: "{{ redis_node_nodes | map(attribute='port') }}"
      from: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='address') | unique + ['containers'] }}"
lab/group_vars/serving/leftovers.yml: |
  leftovers_nodes: "{{ redis_node_nodes | map(attribute='name') | list }}"
  leftovers_images: "{{ images_locked | dict2items | rejectattr('key', 'eq', 'sources') | map(attribute='value') | list }}"
lab/group_vars/serving/pki.yml: |
  # One key and certificate per service, readable by its container's user only.
  pki_certificates: "{{ zone_certificates + (backup_certificates if backup_wanted | bool else []) }}"
  zone_certificates:
    - {name: redis_node, owner: 10002}
    - {name: app, owner: 10001}
    - {name: edge, owner: 10003}
  backup_certificates:
    - {name: backup, owner: 10002}

  # A zone's edge is reached by the public names as well.
  pki_subject_alternative_names:
    - "DNS:{{ inventory_hostname }}"
    - "IP:{{ ansible_host }}"
    - "DNS:localhost"
    - "IP:127.0.0.1"
    - "DNS:cp.{{ public_domain }}"
    - "DNS:ap.{{ public_domain }}"

  # The roles whose services use them, and where they show them: for runbooks/rotate_certificates.yml.
  pki_roles: >-
    {{ [{'role': 'redis_node'}, {'role': 'edge'}, {'role': 'docker_engine'}] + ([{'role': 'backup'}] if backup_wanted | bool else [])
       + name_server_pki_roles | default([]) }}
  pki_endpoints: "{{ pki_edge_endpoints + pki_node_endpoints }}"
  pki_edge_endpoints:
    - {name: edge, address: "{{ ansible_host }}", port: 5001}
    - {name: edge, address: "{{ ansible_host }}", port: 5002}
  pki_node_endpoints: >-
    {%- set found = [] -%}
    {%- for node in redis_node_nodes -%}
    {%- set _ = found.append({'name': 'redis_node', 'address': node.address, 'port': node.port}) -%}
    {%- endfor -%}
    {{ found }}
lab/group_vars/serving/redis_node.yml: |
  redis_node_image: "{{ images_locked.redis_node | default('') }}"
  redis_node_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) }}"
  redis_node_peers: "{{ regions[region].nodes | rejectattr('host', 'eq', inventory_hostname) }}"
  redis_node_other_region: "{{ regions[region_other].nodes | default([]) }}"
  redis_node_follows_at_first: "{{ region != region_active | default(region_active_at_first) }}"
  redis_node_bind_address: "{{ ansible_host }}"
  redis_node_maxmemory_bytes: 536870912
  redis_node_service_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_service_password') }}"
  redis_node_operator_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_operator_password') }}"
  redis_node_replica_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_replica_password') }}"
  redis_node_backup_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_backup_password') }}"
  redis_node_service_password_previous: >-
    {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_service_password_previous', errors='ignore') | default('', true) }}
  redis_node_operator_password_previous: >-
    {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_operator_password_previous', errors='ignore') | default('', true) }}
  redis_node_replica_password_previous: >-
    {{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/redis_replica_password_previous', errors='ignore') | default('', true) }}
lab/group_vars/serving/region.yml: |
  region_nodes: "{{ regions[region].nodes }}"

  # Where what only this region held is written back: an edge of the other one, which serves then, wherever the public names lead.
  drill_replay_urls:
    cp: "https://{{ (regions[region_other].edges | first).address }}:5001"
    ap: "https://{{ (regions[region_other].edges | first).address }}:5002"
lab/group_vars/serving/restore.yml: |
  restore_host_nodes: "{{ redis_node_nodes }}"
  restore_peers: "{{ redis_node_peers }}"
  restore_image: "{{ images_locked.app | default('') }}"
lab/group_vars/serving/restore_region.yml: |
  restore_region_host_nodes: "{{ redis_node_nodes }}"
  restore_region_nodes: "{{ regions[region].nodes }}"
lab/hosts.yml: |
  # The lab: five containers on this machine that act as hosts. bin/lab makes them, with the addresses given here.
  all:
    children:
      zones:
        children:
          region_east:
            hosts:
              lab-a1: {lab_host_number: 11, zone: a}
              lab-b1: {lab_host_number: 12, zone: b}
              lab-c1: {lab_host_number: 13, zone: c}
          region_west:
            hosts:
              lab-dr1: {lab_host_number: 14, zone: d}
      # Zones with nodes, service and edge. Which region answers clients is no matter of this list: the other one follows it, closed.
      serving:
        children:
          region_east:
          region_west:
      operations:
        hosts:
          lab-ops1: {lab_host_number: 15}
      # Who answers for the public names: one in each region.
      name_servers:
        hosts:
          lab-ops1:
          lab-dr1:
      # Every host; not the control machine.
      lab:
        children:
          zones:
          operations:
lab/state.py: |
  #!/usr/bin/env python3
  """An inventory script: what bin/lab decided when it made this lab, and where it keeps what it made.

  Plain values and no templates: Ansible compiles a template anew for each task on each host, and these are needed by all.
  """

  import json
  from pathlib import Path

  STATE = Path(__file__).resolve().parents[2] / ".lab"
  PREFIX = STATE / "address_prefix"

  print(
      json.dumps(
          {
              "all": {
                  "vars": {
                      "lab_state_dir": str(STATE),
                      "lab_address_prefix": PREFIX.read_text().strip() if PREFIX.exists() else "172.30.77",
                  }
              },
              "lab": {
                  "vars": {
                      "ansible_user": "admin",
                      "ansible_ssh_private_key_file": str(STATE / "ssh/id_ed25519"),
                      "ansible_ssh_common_args": f"-o UserKnownHostsFile={STATE}/ssh/known_hosts -o IdentitiesOnly=yes",
                  }
              },
              "_meta": {"hostvars": {}},
          }
      )
  )
production/group_vars/all/audit.yml: |
  # Whether the host has a kernel of its own, which then records what changes who may do what (auditd). False only for containers.
  audit_owns_kernel: true
production/group_vars/all/backup.yml: |
  # Whether nodes are backed up.
  backup_wanted: true
  backup_image: "{{ images_locked.app | default('') }}"

  # Where copies go. It must share no failure with the regions: another site, another storage. If it burns with a region, so do that region's backups.
  # rest:https://host:port/ is the operations host, by a name or address of its certificate; hosts can only append there. Instead it can be a bucket,
  # s3:https://s3.example.net/bucket/prefix, or a directory on an SSH server, sftp:user@host:/path. Then give every host its keys in backup_access
  # (serving/backup.yml, operations/backup.yml), and read in the README of role backup what the other side must have, or a host can remove its copies.
  backup_repository: "rest:https://ops1.example.net:{{ backup_server_port }}/"
  backup_server_port: 8100
  backup_server_wanted: "{{ backup_wanted | bool and backup_repository is match('rest:') }}"

  # With it restic encrypts. Without it no backup can be read: keep a copy outside both regions and outside of this vault.
  backup_repository_password: "{{ vault_backup_repository_password }}"

  # From it each host's own password at the server is derived, if that is the operations host.
  backup_server_secret: "{{ vault_backup_server_secret }}"

  # The CA of the server's certificate. "" for an S3 server whose certificate every Debian host trusts.
  backup_ca_file: "{{ pki_ca_file }}"
production/group_vars/all/baseline.yml: |
  # PEM file on the control machine with the private CAs of this network, for hosts and image builds; "" for none.
  # Needed where package mirrors are reached through a proxy that re-signs TLS; image builds then fail with
  # CERTIFICATE_VERIFY_FAILED without it.
  extra_ca_certificates: ""

  baseline_extra_ca_certificates: "{{ extra_ca_certificates }}"

  # Time servers, the same for all hosts; [] for Debian's pool. AP writes are ordered by the hosts' clocks: an hour of difference
  # parks an hour of writes.
  baseline_ntp_servers: []

  # Whether the host sets its own clock. False only where it shares one with another system (a container).
  baseline_keeps_time: true

  # Most room the host's journal takes, in bytes. Too low: what sshd and the firewall said last night is gone.
  baseline_journal_max_bytes: 1073741824
production/group_vars/all/docker_engine.yml: |
  docker_engine_registry_address: "{{ registry_address }}"
  docker_engine_registry_username: "{{ registry_username }}"
  docker_engine_registry_password: "{{ registry_password }}"
  docker_engine_registry_ca_file: "{{ pki_ca_file }}"

  # Log of each container: files and size. What is older is gone, so ship logs elsewhere before you lower this.
  # Disk needed on a zone's host: containers (2 x app_replicas + 4, the backup's among them) x max_files x max_size; here 8 x 3 x 10 MB = 240 MB.
  docker_engine_log_max_size: 10m
  docker_engine_log_max_files: 3
production/group_vars/all/drill.yml: |
  # The client of drills: it asks the public names as everybody does, from the control machine.
  drill_directory: "{{ evidence_directory }}/{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('none') }}"
  drill_urls: {cp: "https://cp.{{ public_domain }}:5001", ap: "https://ap.{{ public_domain }}:5002"}
  drill_ca_file: "{{ pki_ca_file }}"

  # A token of the role write, with rate_limit unlimited. Runbooks look with it as a client, also when they are no drill: keep the file.
  drill_authorization_file: "{{ production_state_dir }}/tokens/runbooks"

  # How the control machine takes the power from hosts, for drills with fault=power: a command that gets their names (a script for your baseboard
  # controllers, or your cloud's). Empty: such drills are refused.
  drill_power_off_command: ""

  # What only a returned region holds, exported before it is overwritten.
  region_export_file: "{{ drill_directory }}/only-there.jsonl"
  drill_replay_file: "{{ region_export_file }}"
production/group_vars/all/evidence.yml: |
  # Where runbooks record what they did: a directory for each run, with reason, operator, phases and verdict. Keep it; auditors ask for it.
  evidence_directory: "{{ production_state_dir }}/evidence"

  # Whether drills may run here. A drill cuts the power of a region or partitions it, on purpose. Turn it on for the day of the drill: left on, one
  # wrong -e drill=true is an outage.
  evidence_drills_allowed: "{{ drills_allowed }}"
  drills_allowed: false

  # A runbook's lock whose holder was silent for so long may be taken over, in seconds. Longer than the longest phase; too short: two runs at once.
  evidence_lock_stale_seconds: 1800

  # Where the numbers of the newest drills are put after each drill, for node_exporter's textfile collector; its directory there, on Debian.
  evidence_metrics_hosts: "{{ groups.operations }}"
  evidence_metrics_directory: /var/lib/prometheus/node-exporter
production/group_vars/all/firewall.yml: |
  # From where SSH is open: the control machine's and on-call's networks. Everything else is closed, so a network that is missing
  # here locks its people out (a change that would lock out this control machine takes itself back).
  firewall_admin_networks: [203.0.113.0/24]
  firewall_ssh_port: 22
production/group_vars/all/images.yml: |
  # Which image each service runs, by digest. playbooks/images.yml builds and pushes, and writes this file; commit it
  # with the change that caused it. Rolling back is checking out the earlier file and running zones.yml (README of role images).
  images_lock_file: "{{ inventory_dir }}/images.lock.yml"
  images_locked: "{{ lookup('ansible.builtin.file', images_lock_file, errors='ignore') | default('{}', true) | from_yaml }}"

  # What each image holds (CycloneDX, one file an image); commit it with the lock file.
  images_sbom_directory: "{{ inventory_dir }}/sbom"

  # Versions below which no image may hold a Debian package, beyond what Debian's own security updates say: {name: openssl, version: 3.5.9-1}.
  # An entry for which Debian has no package yet stops every build, so put only here what must not run.
  images_fixed_versions: []

  images_registry_address: "{{ registry_address }}"
  images_registry_username: "{{ registry_username }}"
  images_registry_password: "{{ registry_password }}"
  images_extra_ca_certificates: "{{ extra_ca_certificates }}"

  # The Debian image all others are made from. Pulled by this name; where it cannot be pulled it is built from Debian's
  # packages on the operations host. With a mirror of your own, write its name here.
  images_base: debian:trixie-slim
production/group_vars/all/logs.yml: |
  # How long a host keeps its audit log (/var/log/holdfast/audit.jsonl), in days. From your policy; a shorter time takes evidence away. Disk needed:
  # about 1 MB a day, compressed less than a tenth of it.
  logs_audit_days: 90

  # A larger file is closed within the hour. Only floods of refused requests or logins get there.
  logs_audit_file_max_bytes: 104857600

  # Events of the service that go into the host's audit log as well. `[all]` also takes every read and write: about 300 bytes for each
  # request, and a part of a core.
  logs_service_events: [AUTHENTICATION_FAILURE, AUTHORIZATION_FAILURE, BREAKER_FORCED, ENTRY_RESTAMPED]
production/group_vars/all/pki.yml: |
  # The CA stays on the control machine; its key is encrypted. Clients that talk to the edges need pki_ca_file.
  pki_ca_file: "{{ production_state_dir }}/pki/ca.pem"
  pki_ca_key_file: "{{ production_state_dir }}/pki/ca.key"
  pki_ca_passphrase: "{{ vault_pki_ca_passphrase }}"

  # Names and addresses by which a host is reached; zones have the public names as well (group_vars/serving/pki.yml). A name that is missing
  # fails the TLS check of whoever uses it.
  pki_subject_alternative_names:
    - "DNS:{{ inventory_hostname }}"
    - "IP:{{ ansible_host }}"
    - "DNS:localhost"
    - "IP:127.0.0.1"

  # Life of a certificate and when a run of site.yml renews it, in days. Nothing renews them between runs: run site.yml
  # more often than pki_renew_before_days, or nodes and edges refuse each other on the day the certificates end.
  pki_certificate_days: 90
  pki_renew_before_days: 30
production/group_vars/all/production.yml: |
  # Where the control machine keeps what is neither in the repository nor on the hosts: the private CA and the certificates
  # it signed. Outside this checkout, mode 0700, and in a backup: without the CA's key every certificate must be made anew
  # under a new CA when the first one ends. All who run playbooks need the same directory, so use one control machine.
  production_state_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/holdfast-production"
production/group_vars/all/regions.yml: |
  # Which region is active when the system is made. Afterwards only runbooks change it, and playbooks keep what they find.
  region_active_at_first: east

  # Clients use cp.<public_domain> and ap.<public_domain>, which lead to the active region's edges.
  public_domain: kv.example.net

  # A fail-over that would lose more seconds of acknowledged writes than this is refused until the operator accepts it.
  region_rpo_seconds: 300

  # The nodes of each region, one for each zone. 3 survive the loss of one zone, 5 of two. host is the inventory name, address what the other
  # zones and the other region reach and what is in the host's certificate. The standby region has nodes of the same names: each
  # follows its namesake, and takes its place after a fail-over.
  # Never rename a node or give its name to another host by hand: the data directory says whose it is, and the node refuses.
  regions:
    east:
      nodes:
        - {name: db_g1, host: a1.east.example.net, address: 192.0.2.11, port: 6379}
        - {name: db_g2, host: b1.east.example.net, address: 192.0.2.12, port: 6379}
        - {name: db_g3, host: c1.east.example.net, address: 192.0.2.13, port: 6379}
      # The zones' edges, which hand requests to each other when their own zone has nothing ready.
      edges:
        - {zone: a, host: a1.east.example.net, address: 192.0.2.11}
        - {zone: b, host: b1.east.example.net, address: 192.0.2.12}
        - {zone: c, host: c1.east.example.net, address: 192.0.2.13}
    west:
      nodes:
        - {name: db_g1, host: d1.west.example.net, address: 198.51.100.11, port: 6379}
        - {name: db_g2, host: e1.west.example.net, address: 198.51.100.12, port: 6379}
        - {name: db_g3, host: f1.west.example.net, address: 198.51.100.13, port: 6379}
      edges:
        - {zone: d, host: d1.west.example.net, address: 198.51.100.11}
        - {zone: e, host: e1.west.example.net, address: 198.51.100.12}
        - {zone: f, host: f1.west.example.net, address: 198.51.100.13}
production/group_vars/all/registry.yml: |
  # host:port of the registry on the operations host, as written in image names. It must be a name or an address of
  # that host's certificate (its inventory name or ansible_host). Changing it later means new image names: run site.yml on
  # all hosts afterwards.
  registry_address: "ops1.example.net:{{ registry_port }}"
  registry_port: 5000
  registry_username: holdfast
  registry_password: "{{ vault_registry_password }}"
production/group_vars/all/rotation.yml: |
  # Where runbooks/rotate_secrets.yml finds the secrets, and where it tries the old ones.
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

  # The clients' new tokens, one file each: hand them out, then remove them from this machine, but for drill_authorization_file.
  rotation_handout_directory: "{{ production_state_dir }}/tokens"

  rotation_ca_file: "{{ pki_ca_file }}"
  rotation_nodes: "{{ redis_node_nodes | default([]) | map(attribute='name') | list }}"
  rotation_urls: "{{ ['https://' ~ ansible_host ~ ':5001', 'https://' ~ ansible_host ~ ':5002'] if inventory_hostname in groups.serving else [] }}"
  rotation_registry_address: "{{ registry_address if inventory_hostname in groups.operations else '' }}"
  rotation_registry_username: "{{ registry_username }}"

  # What a host has to do with the secrets.
  rotation_roles: "{{ ['redis_node', 'app', 'docker_engine'] if inventory_hostname in groups.serving else ['registry', 'docker_engine'] }}"
production/group_vars/all/verify.yml: |
  # What the checklist (playbooks/verify.yml) holds the hosts against: the same variables that made them. Drills are looked for beside verify_report_file.
  verify_address: "{{ ansible_host }}"
  verify_openings: "{{ firewall_openings | default([]) }}"
  verify_admin_networks: "{{ firewall_admin_networks }}"
  verify_ssh_port: "{{ firewall_ssh_port }}"
  verify_ca_file: "/etc/docker/certs.d/{{ registry_address }}/ca.crt"
  verify_keeps_time: "{{ baseline_keeps_time }}"
  verify_owns_kernel: "{{ audit_owns_kernel }}"
  verify_edge_ports: "{{ [edge_cp_port, edge_ap_port] if inventory_hostname in groups.serving else [] }}"
  verify_registry_port: "{{ registry_port if inventory_hostname in groups.operations else 0 }}"
  verify_images: "{{ images_locked | dict2items | rejectattr('key', 'eq', 'sources') | items2dict if inventory_hostname in groups.operations else {} }}"
  verify_backup_nodes: "{{ redis_node_nodes | map(attribute='name') | list if inventory_hostname in groups.serving else [] }}"
  verify_proves_restores: "{{ inventory_hostname in groups.operations }}"
  verify_report_file: "{{ evidence_directory }}/verify.json"
production/group_vars/name_servers/dns_failover.yml: |
  # The zone of the public names: clients use cp.<domain> and ap.<domain>. Your registrar or the parent zone delegates it to the name servers
  # below (NS records, and the addresses of names inside the zone). Use a domain of its own: nothing else can be in it.
  dns_failover_domain: "{{ public_domain }}"

  # The names on a primary name server that others run, instead of two of our own: dns_failover_provider: rfc2136. The role's README says what that needs
  # (dns_failover_update_*), and what it does not do: it takes no dead edge out of the answer.

  # Two, in different regions: the names must outlive either.
  dns_failover_name_servers:
    - {name: ns1.kv.example.net, address: 192.0.2.20}
    - {name: ns2.kv.example.net, address: 198.51.100.11}

  # The address of the host itself on which it answers.
  dns_failover_bind_address: "{{ ansible_host }}"

  # Each region's edges: group_vars/all/regions.yml. address is what clients are given and what the health checks try; zone must be the
  # edge's zone, for an edge counts only while its own zone is ready; host is the name in its certificate.
  dns_failover_regions: "{{ dict(regions.keys() | zip(regions.values() | map(attribute='edges'))) }}"

  # Where the first name server begins. Later each keeps what it holds, or takes over what the other one holds under a higher epoch, whatever stands
  # here: only a runbook moves the names.
  dns_failover_initial_region: "{{ region_active_at_first }}"
  dns_failover_initial_epoch: 1

  dns_failover_ca_file: "{{ pki_ca_file }}"

  # How soon a dead edge is out of the answer, in seconds: interval + 2 x timeout + 1 at most, here 6; out of every cache: + ttl. Together 10 at most.
  # Lower ttl: more questions to these servers. Lower timeout: an edge that is only busy is taken for dead.
  dns_failover_ttl_seconds: 3
  dns_failover_check_interval_seconds: 1
  dns_failover_check_timeout_seconds: 2
production/group_vars/name_servers/firewall.yml: |
  # Part of firewall_openings of every host that is a name server: see firewall.yml of the groups operations and serving.
  name_server_openings:
    - {name: dns, ports: [53], from: [any]}
    - {name: dns_udp, ports: [53], protocol: udp, from: [any]}
production/group_vars/name_servers/pki.yml: |
  # Part of pki_roles of every host that is a name server: its watch trusts the edges by the CA.
  name_server_pki_roles: [{role: dns_failover, tasks_from: authority}]
production/group_vars/operations/backup.yml: |
  backup_server_users: "{{ groups.serving }}"

  # One repository for each host. On a disk that is large enough: about the data of every node for each rewrite of its log, times the days.
  backup_server_directory: /srv/holdfast/restic

  # How long a moment can be restored, in days. From your policy and from privacy law: what a client deletes stays in here for so long.
  backup_server_keep_days: 35

  # Every repository is read whole in so many days, a part each day. More: less reading; damage is found later.
  backup_server_check_parts: 7

  # The newest backup may be so old in a restore drill, in minutes; several times backup_aof_minutes.
  backup_server_drill_max_age_minutes: 30

  # Only for s3: and sftp:, this host's own keys: they may remove old copies. Same form as in serving/backup.yml, other secrets.
  # backup_access: {s3_key_id: "{{ vault_backup_prune_s3_key_id }}", s3_secret_key: "{{ vault_backup_prune_s3_secret_key }}"}
production/group_vars/operations/docker_engine.yml: |
  docker_engine_builds_images: true
production/group_vars/operations/firewall.yml: |
  firewall_openings: "{{ registry_openings + name_server_openings | default([]) + (backup_openings if backup_server_wanted else []) }}"

  # The registry is for the hosts of both regions.
  registry_openings:
    - {name: registry, ports: ["{{ registry_port }}"], from: [192.0.2.0/24, 198.51.100.0/24]}

  # Backups come from the hosts with nodes, of both regions.
  backup_openings:
    - name: backup
      ports: ["{{ backup_server_port }}"]
      from: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='address') | unique }}"
production/group_vars/operations/pki.yml: |
  pki_certificates: "{{ operations_certificates + (backup_certificates if backup_server_wanted else []) }}"
  operations_certificates:
    - {name: registry, owner: 0}
  backup_certificates:
    - {name: backup, owner: 0}

  # The roles whose services use them, and where they show them: for runbooks/rotate_certificates.yml.
  pki_roles: >-
    {{ [{'role': 'registry'}, {'role': 'docker_engine'}] + ([{'role': 'backup', 'tasks_from': 'server'}] if backup_server_wanted else [])
       + name_server_pki_roles | default([]) }}
  pki_endpoints: "{{ operations_endpoints + (backup_endpoints if backup_server_wanted else []) }}"
  operations_endpoints:
    - {name: registry, address: "{{ ansible_host }}", port: 5000}
  backup_endpoints:
    - {name: backup, address: "{{ ansible_host }}", port: "{{ backup_server_port }}"}
production/group_vars/production/connection.yml: |
  # How the hosts are reached. Host keys are checked: put them into ~/.ssh/known_hosts before the first run, from a source
  # you trust (the console, the provider's API), not from the network. An unknown key stops the run with "Host key
  # verification failed"; turning the check off would hand the vault's secrets to whoever answers.
  ansible_user: admin
  # That user becomes root. If its sudo wants a password: --ask-become-pass.
production/group_vars/region_east/region.yml: |
  region: east
  region_other: west
production/group_vars/region_west/region.yml: |
  region: west
  region_other: east
production/group_vars/serving/app.yml: |
  app_image: "{{ images_locked.app | default('') }}"
  app_region: "{{ region }}"
  app_zone: "{{ zone }}"
  app_nodes: "{{ regions[region].nodes }}"
  app_peer_nodes: "{{ regions[region_other].nodes | default([]) }}"
  app_local_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) | map(attribute='name') }}"
  app_redis_password: "{{ redis_node_service_password }}"
  app_secret_key: "{{ vault_app_secret_key }}"
  app_api_tokens: "{{ vault_app_api_tokens }}"

  # Accepted too while the key is rotated, and empty at all other times: runbooks/rotate_secrets.yml sets it.
  app_secret_key_previous: "{{ vault_app_secret_key_previous }}"

  # Containers of each face in the zone. With one, a deploy interrupts the zone (its edge then uses the other zones).
  app_replicas: 2

  # Deadline of a request towards the nodes, in seconds. Several times the slowest round trip between zones plus the slowest
  # fsync. Too short: healthy nodes count as failed, breakers open, writes answer outcome_unknown. Too long: clients
  # wait that long when a zone is cut off. Keep it below edge_server_timeout_seconds.
  app_network_timeout_seconds: 1.0

  # Replication lag above which an AP answer says "stale": true, in milliseconds. From the business: how old may an answer
  # be before somebody acts on it wrongly? Too low: everything is stale and nobody looks any more.
  app_max_staleness_ms: 5000

  # How far another zone's clock may be ahead before its AP writes are parked, in milliseconds. Above what your time service
  # guarantees; too low parks good writes, too high lets a wrong clock win over later writes.
  app_max_clock_drift_ms: 500

  # Largest value accepted, in bytes. Each is held in memory by the instance and by every node.
  app_max_value_bytes: 1048576

  # Most memory, in bytes, that AP writes take on a node while another zone is away; then the oldest go and that zone copies everything when
  # it is back. Above a quarter of redis_node_maxmemory_bytes a zone that is away fills the others, and CP writes end as well.
  app_outbox_max_bytes: "{{ (redis_node_maxmemory_bytes / 4) | int }}"

  # Least severity of the operational log: WARNING or ERROR in production. The audit log is always on, whatever stands here.
  app_log_level: WARNING

  # Whether the audit log holds keyed hashes in place of keys and client addresses. Leave it on where logs leave the
  # region or keys can name people; off makes an investigation simpler and the log personal data.
  app_audit_pseudonymise: true

  # Limits of each client without a limit of its own (rate_limit of its token). Too low: clients see 429 in normal use; too high: one
  # client can use up the zone.
  app_rate_limits: 1000 per hour;100 per minute

  # How long a stopping instance goes on serving after it has said that it is not ready, in seconds. Longer than the edge
  # needs to notice (2 s); too short: requests fail during every deploy.
  app_drain_seconds: 5

  # Failed calls to a node, within so many seconds, that open its breaker (if they are half of all). Too low: one hiccup
  # takes a healthy node out for a while. Too high: requests go on waiting for a dead one.
  app_circuit_breaker_threshold: 5
  app_circuit_breaker_window_seconds: 10

  # Limits of each container, in cores and bytes (K, M, G).
  app_cpus: "1.0"
  app_memory_limit: 512M
production/group_vars/serving/backup.yml: |
  backup_region: "{{ region }}"
  backup_nodes: "{{ redis_node_nodes }}"
  backup_redis_password: "{{ redis_node_backup_password }}"
  backup_data_directory: "{{ redis_node_data_directory }}"

  # Where each node's backups are first: on the same file system and mount as the data (hard links), so with a disk of its own for the data, below it
  # (/srv/holdfast/redis/.backup). Room needed: the bytes written in backup_local_hours, and the data once for each rewrite in that time.
  backup_store_directory: /srv/holdfast/backup

  # Longest time between two backups, in minutes (1 to 5): so much is lost when a deploy deletes what it should not, or a disk burns with its host.
  backup_aof_minutes: 4

  # Moments so far back can be restored from the host itself, in hours. 48 or more; of older days the server has one copy a day, each with these hours.
  backup_local_hours: 72

  # Only for s3: and sftp:, the keys of the hosts. Better one for each host, in its host_vars. host_keys is what the SSH server has in
  # /etc/ssh/ssh_host_ed25519_key.pub: read it there, not over the network.
  # backup_access: {s3_key_id: "{{ vault_backup_s3_key_id }}", s3_secret_key: "{{ vault_backup_s3_secret_key }}"}
  # backup_access: {ssh_key: "{{ vault_backup_ssh_key }}", host_keys: ["ssh-ed25519 AAAA..."]}
production/group_vars/serving/docker_engine.yml: |
  docker_engine_compose_files: "{{ ['redis_node.yaml', 'app.yaml', 'edge.yaml'] + (['backup.yaml'] if backup_wanted | bool else []) }}"
production/group_vars/serving/edge.yml: |
  edge_image: "{{ images_locked.edge | default('') }}"
  edge_zone: "{{ zone }}"
  edge_bind_address: "{{ ansible_host }}"
  edge_replicas: "{{ app_replicas }}"
  edge_peers: "{{ regions[region].edges | rejectattr('zone', 'eq', zone) }}"

  # TCP ports of the two faces, the same in every zone of a region: edges find each other by them.
  edge_cp_port: 5001
  edge_ap_port: 5002

  # Connections the edge accepts at a time; those beyond it wait. From your clients: number of clients x connections of
  # each, and room for the clients of a lost zone. Each costs about 35 KB with TLS, so raise edge_memory_limit with it
  # (K, M, G): too little and the kernel kills the edge under load.
  edge_maxconn: 4000
  edge_memory_limit: 512M
  edge_cpus: "2.0"

  # How long the edge waits for an answer of the service, in seconds. Longer than app_network_timeout_seconds several times
  # over; too short: clients get outcome_unknown for writes that the service would have answered.
  edge_server_timeout_seconds: 15

  # A given certificate for clients, in place of the private CA's: paths on the control machine. The certificate with its intermediates, its key
  # (may be encrypted with ansible-vault, never with a passphrase), the roots that clients trust, and the names clients use, all of which it must
  # have. It is not renewed by Holdfast: put the new one in place and run playbooks/zones.yml --tags edge; with less than 7 days left
  # every run is refused. Edges among themselves go on with the private CA.
  edge_certificate_file: ""
  edge_key_file: ""
  edge_trust_file: ""  # /etc/ssl/certs/ca-certificates.crt for a public CA
  edge_server_names: []  # [kv.example.net]
production/group_vars/serving/firewall.yml: |
  # Who reaches a zone, besides SSH. `any` is everybody, `containers` the host's own. Narrow the edge down where you know your clients, but keep the
  # region's zones in: edges hand requests to each other.
  firewall_openings: "{{ zone_openings + name_server_openings | default([]) }}"
  zone_openings:
    - {name: edge, ports: ["{{ edge_cp_port }}", "{{ edge_ap_port }}"], from: [any]}
    - name: redis_node
      ports: "{{ redis_node_nodes | map(attribute='port') }}"
      from: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='address') | unique + ['containers'] }}"
production/group_vars/serving/leftovers.yml: |
  leftovers_nodes: "{{ redis_node_nodes | map(attribute='name') | list }}"
  leftovers_images: "{{ images_locked | dict2items | rejectattr('key', 'eq', 'sources') | map(attribute='value') | list }}"
  leftovers_data_directory: "{{ redis_node_data_directory }}"
  leftovers_store_directory: "{{ backup_store_directory }}"
production/group_vars/serving/pki.yml: |
  # One key and certificate per service, readable by its container's user only.
  pki_certificates: "{{ zone_certificates + (backup_certificates if backup_wanted | bool else []) }}"
  zone_certificates:
    - {name: redis_node, owner: 10002}
    - {name: app, owner: 10001}
    - {name: edge, owner: 10003}
  backup_certificates:
    - {name: backup, owner: 10002}

  # A zone's edge is reached by the public names as well.
  pki_subject_alternative_names:
    - "DNS:{{ inventory_hostname }}"
    - "IP:{{ ansible_host }}"
    - "DNS:localhost"
    - "IP:127.0.0.1"
    - "DNS:cp.{{ public_domain }}"
    - "DNS:ap.{{ public_domain }}"

  # The roles whose services use them, and where they show them: for runbooks/rotate_certificates.yml.
  pki_roles: >-
    {{ [{'role': 'redis_node'}, {'role': 'edge'}, {'role': 'docker_engine'}] + ([{'role': 'backup'}] if backup_wanted | bool else [])
       + name_server_pki_roles | default([]) }}
  pki_endpoints: "{{ pki_edge_endpoints + pki_node_endpoints }}"
  pki_edge_endpoints:
    - {name: edge, address: "{{ ansible_host }}", port: 5001}
    - {name: edge, address: "{{ ansible_host }}", port: 5002}
  pki_node_endpoints: >-
    {%- set found = [] -%}
    {%- for node in redis_node_nodes -%}
    {%- set _ = found.append({'name': 'redis_node', 'address': node.address, 'port': node.port}) -%}
    {%- endfor -%}
    {{ found }}
production/group_vars/serving/redis_node.yml: |
  redis_node_image: "{{ images_locked.redis_node | default('') }}"
  redis_node_nodes: "{{ regions[region].nodes | selectattr('host', 'eq', inventory_hostname) }}"
  redis_node_peers: "{{ regions[region].nodes | rejectattr('host', 'eq', inventory_hostname) }}"
  redis_node_other_region: "{{ regions[region_other].nodes | default([]) }}"
  redis_node_follows_at_first: "{{ region != region_active | default(region_active_at_first) }}"
  redis_node_bind_address: "{{ ansible_host }}"
  redis_node_service_password: "{{ vault_redis_node_service_password }}"
  redis_node_operator_password: "{{ vault_redis_node_operator_password }}"
  redis_node_replica_password: "{{ vault_redis_node_replica_password }}"
  redis_node_backup_password: "{{ vault_redis_node_backup_password }}"

  # Accepted too while the passwords are rotated, and empty at all other times: runbooks/rotate_secrets.yml sets them.
  redis_node_service_password_previous: "{{ vault_redis_node_service_password_previous }}"
  redis_node_operator_password_previous: "{{ vault_redis_node_operator_password_previous }}"
  redis_node_replica_password_previous: "{{ vault_redis_node_replica_password_previous }}"

  # How long the standby region may be away and then still catch up from memory, without being sent everything anew: the bytes that clients write
  # on a node in a second (measure: rate of master_repl_offset) and the seconds. Their product is memory of each node beside maxmemory.
  redis_node_write_bytes_per_second: 262144
  redis_node_tolerated_outage_seconds: 600

  # Where the data is. A file system of its own, on a disk with fast, honest fsync: each acknowledged write waits for one,
  # so its latency is the service's. Room needed: about three times redis_node_maxmemory_bytes (the log, and its rewrite).
  # A full disk stops the node. Changing it later does not move the data; the play refuses to start empty.
  redis_node_data_directory: /srv/holdfast/redis

  # Data a node may hold, in bytes. Every node holds all keys of both faces, so this is the size of the whole data
  # set, not a share. Too low: writes are refused when it is reached (nothing is ever evicted). The container may
  # use twice as much (redis_node_memory_limit_bytes), because rewriting the log copies pages; too high for the host: the kernel
  # kills the node in a rewrite.
  redis_node_maxmemory_bytes: 4294967296

  # CPU limit of the node, in cores. Redis uses one for commands; the second is for TLS, fsync and rewriting the log.
  redis_node_cpus: "2.0"

  # How long a start may take, in seconds. It reads the whole log: measure it at your size (some 10 s per GiB). Too
  # short: a rollout stops at a node that was only slow.
  redis_node_start_timeout_seconds: 300
production/group_vars/serving/region.yml: |
  region_nodes: "{{ regions[region].nodes }}"

  # Where what only this region held is written back: an edge of the other one, which serves then, wherever the public names lead.
  drill_replay_urls:
    cp: "https://{{ (regions[region_other].edges | first).address }}:5001"
    ap: "https://{{ (regions[region_other].edges | first).address }}:5002"
production/group_vars/serving/restore.yml: |
  # For runbooks/restore_node.yml. What a restore replaces is kept beside the data, so leave room for the data twice.
  restore_host_nodes: "{{ redis_node_nodes }}"
  restore_peers: "{{ redis_node_peers }}"
  restore_image: "{{ images_locked.app | default('') }}"
  restore_data_directory: "{{ redis_node_data_directory }}"
  restore_store_directory: "{{ backup_store_directory }}"
production/group_vars/serving/restore_region.yml: |
  # For runbooks/restore_region.yml and restore_key.yml.
  restore_region_host_nodes: "{{ redis_node_nodes }}"
  restore_region_nodes: "{{ regions[region].nodes }}"
  restore_region_data_directory: "{{ redis_node_data_directory }}"
production/hosts.yml: |
  # An example to copy: three zones of an active region, three zones of a standby region, one operations host.
  # Replace names and addresses with your own. A host's name is in its certificate, so it must be the name (DNS or
  # /etc/hosts) that clients and the other zones use. ansible_host must be an address of the host itself, not a name and not
  # one behind NAT: services listen on it and it is in the certificate.
  all:
    children:
      zones:
        children:
          # One host for each failure domain. Two zones that share power, a switch or a storage array are one zone in truth,
          # and their loss is the loss of the majority.
          region_east:
            hosts:
              a1.east.example.net: {ansible_host: 192.0.2.11, zone: a}
              b1.east.example.net: {ansible_host: 192.0.2.12, zone: b}
              c1.east.example.net: {ansible_host: 192.0.2.13, zone: c}
          region_west:
            hosts:
              d1.west.example.net: {ansible_host: 198.51.100.11, zone: d}
              e1.west.example.net: {ansible_host: 198.51.100.12, zone: e}
              f1.west.example.net: {ansible_host: 198.51.100.13, zone: f}
      # Zones with nodes, service and edge. Which region answers clients is no matter of this list: the other one follows it, closed,
      # and only runbooks change that. Without a standby region list one region only, and leave the other out of group_vars/all/regions.yml.
      serving:
        children:
          region_east:
          region_west:
      # The registry and the image builds. Zones serve without it, so it needs no twin; a deploy waits until it is back.
      operations:
        hosts:
          ops1.example.net: {ansible_host: 192.0.2.20}
      # Who answers for the public names. Two, in different regions: the names must outlive either.
      name_servers:
        hosts:
          ops1.example.net:
          d1.west.example.net:
      # Every host; not the control machine.
      production:
        children:
          zones:
          operations:
