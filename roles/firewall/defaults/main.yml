firewall_openings: []
firewall_builtin_openings: []
firewall_extra_openings: []
firewall_service_ports: []
firewall_revert_seconds: 120
firewall_redirects: []
firewall_link_peers: []
firewall_isolation_seconds: 0
