argument_specs:
  main: &main
    short_description: Exposes host, service, edge and Redis metrics to the monitors only, over mutual TLS
    options:
      exporters_monitors:
        type: list
        elements: dict
        required: true
        description: >-
          The allowed scrapers. Each needs a certificate from the private CA with its name as a SAN and
          `monitoring.<name>` as its common name.
        options:
          name:
            type: str
            required: true
            description: Name in the certificate.
          address:
            type: str
            required: true
            description: "Source address, for the firewall."
      exporters_bind_address:
        type: str
        default: 127.0.0.1
        description: Listen address of both ports.
      exporters_host_port:
        type: int
        default: 9100
        description: TCP port (TLS) for host metrics.
      exporters_containers_port:
        type: int
        default: 9101
        description: TCP port (TLS) for container metrics.
      exporters_containers:
        type: list
        elements: str
        default: []
        description: Names of the service's containers. If empty, only host metrics are exposed.
      exporters_nodes:
        type: list
        elements: dict
        default: []
        description: The Redis nodes on this host.
        options:
          name:
            type: str
            required: true
            description: Name of the node.
          host:
            type: str
            required: true
            description: Inventory name of the host.
          address:
            type: str
            required: true
            description: Address of the node; must be in its certificate.
          port:
            type: int
            required: true
            description: TCP port (TLS) of the node.
      exporters_image:
        type: str
        default: ""
        description: >-
          The edge's image by digest, as recorded by playbooks/images.yml. Its HAProxy proxies the container metrics.
      exporters_nodes_image:
        type: str
        default: ""
        description: The nodes' image by digest; it contains redis_exporter.
      exporters_redis_password:
        type: str
        default: ""
        description: >-
          Password of the Redis user `metrics`, which can read statistics but no keys (redis_node_metrics_password).
      exporters_units:
        type: list
        elements: str
        default:
          - auditd
          - chrony
          - docker
          - docker-registry
          - gdnsd
          - holdfast-.+
          - nftables
          - restic-rest-server
          - rsyslog
          - ssh
        description: The systemd units whose state is exported, as regular expressions.
  preflight: *main
