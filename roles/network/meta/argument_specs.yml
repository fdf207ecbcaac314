argument_specs:
  main: &main
    short_description: Check the hosts' addresses and the connections between them
    options:
      network_host:
        type: dict
        required: true
        description: What the inventory says about this host.
        options:
          address:
            type: str
            required: true
            description: Its address in its private network.
          public_address:
            type: str
            required: true
            description: Its address for everyone else.
          private_network:
            type: str
            required: true
            description: Name of its private network.
          ssh_host:
            type: str
            required: true
            description: The name or address that Ansible connects to.
          ssh_port:
            type: int
            required: true
            description: The port of its SSH server.
          region:
            type: str
            required: true
            description: Its region; empty if it is not in a zone.
          edge_port:
            type: int
            required: true
            description: A port of its edge; 0 if it has none.
          binds_address:
            type: bool
            required: true
            description: Whether a service listens on address.
          openings:
            type: list
            elements: dict
            required: true
            description: "Its firewall's openings, each with name, ports and from."
      network_checks_connections:
        type: bool
        default: true
        description: Whether to test public addresses and ports by connecting to them.
      network_round_trip_ms:
        type: str
        default: "0"
        description: The inventory's zone_round_trip_ms, which the measured round trips between zones are compared with.
  preflight: *main
  ssh: &ssh
    short_description: Probe the hosts' SSH servers from the control machine
    options:
      network_ssh_hosts:
        type: list
        elements: str
        default: "{{ ansible_play_hosts }}"
        description: Inventory names of the hosts to probe.
      network_ssh_timeout_seconds:
        type: int
        default: 2
        description: How long an SSH server may take to answer.
  host_key: *ssh
