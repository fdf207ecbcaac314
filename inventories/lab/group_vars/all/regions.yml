# The active region at the first deployment. After that only runbooks change it, and playbooks keep the current one.
region_active_at_first: east

# Clients use cp.<public_domain> and ap.<public_domain>, which resolve to the active region's edges.
public_domain: holdfast.test

# RPO in seconds. A failover that would lose more acknowledged writes is refused until the operator accepts the loss.
region_rpo_seconds: 300

# The Redis nodes of each region. Each standby node replicates from the node of the same name in the active region. The lab's standby region is one host with
# three nodes.
regions:
  east:
    nodes:
      - {name: db_g1, host: lab-a1, address: "{{ lab_address_prefix }}.11", port: 6379}
      - {name: db_g2, host: lab-b1, address: "{{ lab_address_prefix }}.12", port: 6379}
      - {name: db_g3, host: lab-c1, address: "{{ lab_address_prefix }}.13", port: 6379}
    # The edges (load balancers). An edge forwards requests to the other zones when no local app instance is ready.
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
