# The networks that the hosts communicate with, according to the inventory. Docker's container networks must not overlap
# them.
docker_engine_reached:
  - name: the addresses of the inventory's hosts
    needed: true
    networks: >-
      {{ lookup('topology', 'addresses', names=groups.zones + groups.operations, source=inventory_hostname)
      | map(attribute='address') | unique }}
  - name: regions
    needed: true
    networks: "{{ reached_regions | map(attribute='address', default='') | unique }}"
  - name: firewall_admin_networks
    networks: "{{ firewall_admin_networks }}"
  - name: firewall_openings
    networks: >-
      {{ (firewall_openings | default([]) + firewall_extra_openings) | map(attribute='from') | flatten
         | difference(['any', 'containers']) | unique }}
  - name: dns_failover_name_servers
    networks: "{{ reached_name_servers | map(attribute='address', default='') | unique }}"
  - name: baseline_ntp_servers
    networks: "{{ baseline_ntp_servers | default([]) }}"
  - name: registry_address
    networks: ["{{ docker_engine_registry_address | regex_replace(':[0-9]+$', '') }}"]
reached_regions: >-
  {{ (regions | default({})).values() | map(attribute='nodes', default=[]) | flatten
     + (regions | default({})).values() | map(attribute='edges', default=[]) | flatten }}
reached_name_servers: >-
  {{ groups.name_servers | default([]) | map('extract', hostvars)
  | map(attribute='dns_failover_name_servers', default=[]) | flatten }}
