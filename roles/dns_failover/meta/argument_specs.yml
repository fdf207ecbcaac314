argument_specs:
  main: &main
    short_description: Serve DNS records that point at the healthy edges of the active region
    options: &options
      dns_failover_provider:
        type: str
        default: gdnsd
        description: gdnsd runs name servers on these hosts; rfc2136 sends dynamic updates to an external primary.
      dns_failover_follows_health:
        type: bool
        default: false
        description: With gdnsd, answer with the other region while only that one has healthy edges.
      dns_failover_domain:
        type: str
        required: true
        description: The zone, in lower case and without a trailing dot. Clients use cp.<domain> and ap.<domain>.
      dns_failover_regions:
        type: dict
        required: true
        description: >-
          The edges of each region. Each has zone and address (IPv4), and optionally address6 and host (the name in its
          certificate; without host, the certificate must contain the address).
      dns_failover_initial_region:
        type: str
        required: true
        description: The region that a new name server starts with. After that only the entry point `point` changes it.
      dns_failover_initial_epoch:
        type: int
        default: 1
        description: The epoch that a new name server starts with.
      dns_failover_name_servers:
        type: list
        elements: dict
        required: true
        description: All name servers of the zone; two, in different regions.
        options:
          name:
            type: str
            required: true
            description: "Its name in NS records. A name inside the zone also gets an A record."
          address:
            type: str
            required: true
            description: Its IPv4 address.
      dns_failover_bind_address:
        type: str
        required: true
        description: The address on which this host serves port 53 (UDP and TCP).
      dns_failover_public_address:
        type: str
        default: "{{ dns_failover_bind_address }}"
        description: The address at which the control machine reaches that port.
      dns_failover_routes:
        type: dict
        default: {}
        description: >-
          Maps the public address of an edge or name server to the private one that this host must use instead.
      dns_failover_ca_file:
        type: str
        required: true
        description: PEM file on the control machine with the CA of the edges' certificates.
      dns_failover_cp_port:
        type: int
        default: 5001
        description: The edges' TCP port for CP mode.
      dns_failover_ap_port:
        type: int
        default: 5002
        description: The edges' TCP port for AP mode.
      dns_failover_ttl_seconds:
        type: int
        default: 3
        description: TTL of the records, 1 to 5.
      dns_failover_check_interval_seconds:
        type: int
        default: 1
        description: >-
          Interval between health checks of each edge and mode. Two consecutive results normally change its state.
      dns_failover_check_timeout_seconds:
        type: int
        default: 2
        description: Timeout of a health check.
      dns_failover_challenge_server:
        type: str
        default: ""
        description: >-
          For gdnsd. The name of another name server to which this one delegates the ACME challenges for cp and ap.
      dns_failover_contact:
        type: str
        default: hostmaster
        description: Local part of the zone's mail address, for its SOA record.
      dns_failover_asked_servers:
        type: list
        elements: str
        default: "{{ dns_failover_name_servers | map(attribute='address') | list }}"
        description: Addresses that the entry point `verify` queries, from the host it runs on.
      dns_failover_known:
        type: list
        elements: dict
        default: []
        description: >-
          The name servers' current answers (server, region, epoch), which playbooks/names.yml collects with `observe`.
          A new or outdated server adopts the highest epoch.
      dns_failover_update_server:
        type: str
        default: ""
        description: IPv4 address of the primary name server. This and the following options apply only to rfc2136.
      dns_failover_update_zone:
        type: str
        default: "{{ dns_failover_domain }}"
        description: The zone on the primary that contains the domain.
      dns_failover_update_key_name:
        type: str
        default: ""
        description: Name of the TSIG key that signs updates, as configured on the primary.
      dns_failover_update_key_algorithm:
        type: str
        default: hmac-sha256
        choices: [hmac-sha256, hmac-sha384, hmac-sha512]
        description: Algorithm of that key.
      dns_failover_update_key_secret:
        type: str
        default: ""
        description: Base64 secret of that key, from the vault.
      dns_failover_left_out:
        type: list
        elements: str
        default: []
        description: >-
          Zones to omit from DNS because they are down, since rfc2136 has no health checks.
          A name applies to both regions.
  preflight: *main
  point:
    short_description: Point the DNS records at another region, on this server
    options: &move
      <<: *options
      dns_failover_region:
        type: str
        required: true
        description: The region to point at.
      dns_failover_epoch:
        type: int
        required: true
        description: The region epoch of the change. It must be above the server's current epoch.
  check_point:
    short_description: Dry-run point
    options: *move
  switchover:
    short_description: Answer with whichever region is healthy, until the next point
    options: *options
  verify:
    short_description: Check that all name servers answer and agree, and set dns_failover_agreed
    options: *options
  observe:
    short_description: Set dns_failover_observed to this server's answer, even if it is down
    options: *options
  reach:
    short_description: Continue the play on the name servers that accept SSH and answer queries
    options: *options
  observe_there:
    short_description: Like observe, but query on the server itself, for control machines that cannot reach its port 53
    options: *options
  authority:
    short_description: Install the edges' CA certificate for the health checker
    options: *options
  compare:
    short_description: Internal. Refuse another domain or other ports, and find out whether the server would change
    options: {}
