# Networks that may use SSH: those of the control machine and on-call staff, or of their jump host. All other networks
# are locked out. A change that would lock out this control machine is rolled back automatically.
firewall_admin_networks: [203.0.113.0/24]
firewall_ssh_port: 22

# The networks of the hosts in both regions. They may reach the registry.
host_networks: [192.0.2.0/24, 198.51.100.0/24]

# Networks that may reach the edges, or any. If you list networks, include those of the zones: edges forward requests to
# each other.
client_networks: [any]
