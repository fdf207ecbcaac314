argument_specs:
  main: &main
    short_description: One of the two authoritative name servers for the public names - the active region's edges that are alive
    options: &options
      dns_failover_provider:
        type: str
        default: gdnsd
        description: Who serves the names. gdnsd, on these hosts; or rfc2136, a primary elsewhere that these hosts send updates to. The README says what the
          latter does not do, and how another one plugs in.
      dns_failover_domain:
        type: str
        required: true
        description: The zone; clients use cp.<domain> and ap.<domain>. Lower case, without a dot at the end.
      dns_failover_regions:
        type: dict
        required: true
        description: "For each region the list of its zones' edges: zone, address (IPv4), and where wanted address6 and host (name in the
          edge's certificate; without it the certificate must hold the address)."
      dns_failover_initial_region:
        type: str
        required: true
        description: The region a new name server begins with. Later only the entry point `point` changes it.
      dns_failover_initial_epoch:
        type: int
        default: 1
        description: The epoch of that beginning.
      dns_failover_name_servers:
        type: list
        elements: dict
        required: true
        description: All name servers of the zone; two, in different regions.
        options:
          name: {type: str, required: true, description: "Its name in NS records; inside the zone it gets an address record as well."}
          address: {type: str, required: true, description: Its IPv4 address.}
      dns_failover_bind_address:
        type: str
        required: true
        description: The one address of this host on which port 53 (UDP and TCP) is served.
      dns_failover_ca_file:
        type: str
        required: true
        description: PEM file on the control machine with the authority of the edges' certificates.
      dns_failover_cp_port:
        type: int
        default: 5001
        description: TCP port of the edges' CP face.
      dns_failover_ap_port:
        type: int
        default: 5002
        description: TCP port of the edges' AP face.
      dns_failover_ttl_seconds:
        type: int
        default: 3
        description: How long resolvers may keep an answer, 1 to 5.
      dns_failover_check_interval_seconds:
        type: int
        default: 1
        description: Between two health checks of one face of one edge. Two checks in a row decide.
      dns_failover_check_timeout_seconds:
        type: int
        default: 2
        description: How long an edge may take to answer a check.
      dns_failover_contact:
        type: str
        default: hostmaster
        description: Local part of the zone's mail address, for its SOA record.
      dns_failover_asked_servers:
        type: list
        elements: str
        default: "{{ dns_failover_name_servers | map(attribute='address') | list }}"
        description: Addresses that the entry point `verify` asks, from the host it runs on.
      dns_failover_known:
        type: list
        elements: dict
        default: []
        description: What name servers answer now (server, region, epoch), as `observe` finds it; playbooks/names.yml hands it over. A server that
          is behind the highest epoch, or new, takes that one over.
      dns_failover_update_server:
        type: str
        default: ""
        description: Address of the primary name server that takes the updates (IPv4). Only of the provider rfc2136, as what follows.
      dns_failover_update_zone:
        type: str
        default: "{{ dns_failover_domain }}"
        description: The zone there that the domain is, or is in.
      dns_failover_update_key_name:
        type: str
        default: ""
        description: Name of the TSIG key with which updates are signed, as the primary has it.
      dns_failover_update_key_algorithm:
        type: str
        default: hmac-sha256
        choices: [hmac-sha256, hmac-sha384, hmac-sha512]
        description: Algorithm of that key.
      dns_failover_update_key_secret:
        type: str
        default: ""
        description: Secret of that key, in base64; from the vault.
      dns_failover_left_out:
        type: list
        elements: str
        default: []
        description: Zones whose edges are not answered, because they are known to be down; this provider has no health checks. A name counts in both regions.
  preflight: *main
  point:
    short_description: Moves the public names to another region, on this server
    options: &move
      <<: *options
      dns_failover_region:
        type: str
        required: true
        description: The region to move to.
      dns_failover_epoch:
        type: int
        required: true
        description: The region epoch of that move; above the one held, or this server refuses.
  check_point:
    short_description: Refuses what point would refuse, and changes nothing
    options: *move
  verify:
    short_description: Fails unless all asked name servers answer and agree. Records region and epoch as the fact __dns_failover_agreed
    options: *options
  observe:
    short_description: Records what this server answers as the fact __dns_failover_observed. A server that is down is a result
    options: *options
  reach:
    short_description: Continue the play on the name servers that accept SSH
    options: *options
  observe_there:
    short_description: As observe, but asked on the server itself, for control machines that do not reach its port 53
    options: *options
  authority:
    short_description: Writes the CA of the edges' certificates for the watch
    options: *options
