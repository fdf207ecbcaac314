# The registry, the image builds and the server of backups. As in all.yml, an inventory's own values win.
docker_engine_builds_images: true
backup_server_users: "{{ groups.zones }}"
backup_server_nodes: "{{ regions.values() | map(attribute='nodes') | flatten | map(attribute='name') | unique }}"
backup_server_log_hosts: "{{ (groups.zones + groups.operations) | unique if logs_archive_wanted | bool else [] }}"
backup_server_log_days: "{{ logs_archive_days | int }}"

# Parts of firewall_openings.
registry_openings:
  - {name: registry, ports: ["{{ registry_port | int }}"], from: "{{ host_networks }}"}
# Backups come from the hosts with nodes, of both regions.
backup_openings:
  - {name: backup, ports: ["{{ backup_server_port | int }}"], from: "{{ node_addresses }}"}

# Parts of pki_certificates. Where the host is a zone as well, its backups and their server have one certificate.
operations_certificates:
  - {name: registry, owner: 0}
backup_certificates:
  - {name: backup, owner: 0}

# Where they are shown: for runbooks/rotate_certificates.yml.
operations_endpoints:
  - {name: registry, address: "{{ address }}", port: 5000}
backup_endpoints:
  - {name: backup, address: "{{ address }}", port: "{{ backup_server_port | int }}"}
