# The active region at the first deployment. After that only runbooks change it, and playbooks keep the current one.
region_active_at_first: east

# Clients use cp.<public_domain> and ap.<public_domain>, which resolve to the active region's edges. Delegate the domain
# to the name servers (group_vars/name_servers) with NS and glue records at your registrar or in the parent zone. Use a
# dedicated domain: it cannot hold other records.
public_domain: kv.example.net

# RPO in seconds. A failover that would lose more acknowledged writes is refused until the operator accepts the loss.
region_rpo_seconds: 300

# The Redis nodes of each region, one per zone. Without this variable, they are derived from the hosts.
# 3 nodes tolerate the loss of one zone, and 5 of two. host is the inventory name. address is what the other zones and
# the other region connect to, and is in the host's certificate. Each standby node replicates from the node of the same
# name, and replaces it after a failover. Addresses may change. To add or remove nodes, use the runbook change_zones:
# `holdfast-deploy site` refuses a different set of names before it changes anything, because acknowledged writes would
# be lost. Never rename a node or move its name to another host by hand: its data directory records the name, and the
# node refuses a mismatch.
regions:
  east:
    nodes:
      - {name: db_g1, host: a1.east.example.net, address: 192.0.2.11, port: 6379}
      - {name: db_g2, host: b1.east.example.net, address: 192.0.2.12, port: 6379}
      - {name: db_g3, host: c1.east.example.net, address: 192.0.2.13, port: 6379}
    # The edges (load balancers). An edge forwards requests to the other zones when no local app instance is ready.
    # address is what DNS returns to clients and what the name servers' health checks probe. host is the name in the
    # edge's certificate.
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
