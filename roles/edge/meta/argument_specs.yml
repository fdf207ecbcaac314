argument_specs:
  main: &main
    short_description: >-
      Run a zone's HAProxy load balancer, with TLS, health checks, session affinity and fallback to other zones
    options:
      edge_image:
        type: str
        required: true
        description: Image reference with digest, as recorded by playbooks/images.yml.
      edge_zone:
        type: str
        required: true
        description: Name of the zone; part of the affinity cookie and of the log.
      edge_bind_address:
        type: str
        default: 127.0.0.1
        description: Host address on which the CP and AP ports are published.
      edge_extra_addresses:
        type: list
        elements: str
        default: []
        description: >-
          Further IPv4 addresses on which the ports are published, such as that of a passthrough load balancer.
      edge_cp_port:
        type: int
        default: 5001
        description: TCP port for CP mode.
      edge_ap_port:
        type: int
        default: 5002
        description: TCP port for AP mode.
      edge_replicas:
        type: int
        default: 2
        description: Number of app containers of each mode in the zone.
      edge_peers:
        type: list
        elements: dict
        default: []
        description: The edges of the region's other zones.
        options:
          zone:
            type: str
            required: true
            description: The peer's zone.
          host:
            type: str
            required: true
            description: Name in the peer's certificate.
          address:
            type: str
            required: true
            description: The peer's address.
      edge_proxy_networks:
        type: list
        elements: str
        default: []
        description: >-
          Networks of load balancers. Their connections must begin with a PROXY protocol header (version 1 or 2);
          no others may.
      edge_direct_addresses:
        type: list
        elements: str
        default: []
        description: Addresses within edge_proxy_networks that connect without the header, such as the other hosts.
      edge_certificate_file:
        type: path
        default: ""
        description: >-
          PEM file on the control machine with your own client-facing certificate and its intermediates;
          empty to use the private CA. Edge-to-edge traffic always uses the private CA.
      edge_key_file:
        type: path
        default: ""
        description: >-
          PEM file on the control machine with that certificate's key, without a passphrase.
          May be the same file, and may be encrypted with ansible-vault.
      edge_trust_file:
        type: path
        default: ""
        description: >-
          PEM file on the control machine with the root CAs that clients trust. Your certificate is verified against it.
      edge_server_names:
        type: list
        elements: str
        default: []
        description: Host names that clients use. Your certificate must cover all of them.
      edge_acme_names:
        type: list
        elements: str
        default: []
        description: Names for which clients get the certificate from role acme, once it has arrived.
      edge_maxconn:
        type: int
        default: 4000
        description: >-
          Maximum concurrent client connections. A small reserve for the other mode and monitoring comes on top.
      edge_server_timeout_seconds:
        type: int
        default: 15
        description: Timeout for a response from the service.
      edge_cpus:
        type: str
        default: "1.0"
        description: CPU limit of the container.
      edge_memory_limit:
        type: str
        default: 256M
        description: Memory limit of the container.
  preflight: *main
  fence: *main
  drain: *main
  unfence: *main
  change_image:
    short_description: Internal. Replace the edge's image, and nothing else
    options: {}
