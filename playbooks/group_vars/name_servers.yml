# Defaults for the name servers. Inventory variables override them.
dns_failover_domain: "{{ public_domain }}"
dns_failover_bind_address: "{{ address }}"
dns_failover_public_address: "{{ public_address if public_address != address else dns_failover_bind_address }}"
dns_failover_routes: "{{ lookup('topology', 'routes', source=inventory_hostname) }}"
dns_failover_cp_port: "{{ client_ports.cp }}"
dns_failover_ap_port: "{{ client_ports.ap }}"
dns_failover_ca_file: "{{ pki_ca_file }}"
dns_failover_follows_health: "{{ witness_wanted | bool }}"
dns_failover_regions: "{{ public_edges }}"
dns_failover_name_servers: "{{ lookup('topology', 'name_servers', domain=public_domain) }}"
# Used only by the first name server deployed. After that each keeps its records, or adopts those of a peer with a
# higher epoch.
dns_failover_initial_region: "{{ region_active_at_first }}"
acme_orders_here: "{{ acme_names | length > 0 and inventory_hostname == acme_host }}"
dns_failover_challenge_server: >-
  {{ dns_failover_name_servers[0].name if acme_names and inventory_hostname != acme_host else '' }}

# Added to firewall_openings and pki_roles. A name server's health checks need the CA to verify the edges.
name_server_openings:
  - {name: dns, ports: [53], from: [any]}
  - {name: dns_udp, ports: [53], protocol: udp, from: [any]}
name_server_pki_roles: [{role: dns_failover, tasks_from: authority}]
