argument_specs:
  main: &main
    short_description: >-
      A host firewall in its own nftables table - default deny, effective before Docker's published ports
    options:
      firewall_admin_networks:
        type: list
        elements: str
        required: true
        description: >-
          Networks (CIDR or address) from which SSH is open, also while the host is isolated.
          The control machine, or its jump host, must be in one of them.
      firewall_ssh_port:
        type: int
        required: true
        description: TCP port on which the SSH server listens on the host; open from firewall_admin_networks only.
      firewall_openings:
        type: list
        elements: dict
        default: []
        description: >-
          Everything else that may reach the host, published container ports included. Setting it replaces Holdfast's
          own list; to add a port, use firewall_extra_openings.
        options: &opening
          name:
            type: str
            required: true
            description: What the opening is for; shown in the rules and in reports.
          ports:
            type: list
            elements: int
            required: true
            description: "Ports, 1 to 65535."
          protocol:
            type: str
            default: tcp
            choices: [tcp, udp]
            description: Transport protocol.
          from:
            type: list
            elements: str
            required: true
            description: "Networks (CIDR or address); `any`; `containers` for this host's own containers."
      firewall_extra_openings:
        type: list
        elements: dict
        default: []
        description: Your own openings, in addition to Holdfast's.
        options: *opening
      firewall_service_ports:
        type: list
        elements: int
        default: []
        description: The ports that `compare` refuses to close while a program listens on them.
      firewall_builtin_openings:
        type: list
        elements: dict
        default: []
        description: More openings of the same form, which stay open when an inventory replaces firewall_openings.
      firewall_redirects:
        type: list
        elements: dict
        default: []
        description: >-
          Outbound TCP connections of the host that go to another address, for a NAT gateway that does not hairpin.
        options:
          address:
            type: str
            required: true
            description: The IPv4 address that programs connect to.
          port:
            type: int
            required: true
            description: Its port.
          to:
            type: str
            required: true
            description: The IPv4 address to connect to instead.
      firewall_link_peers:
        type: list
        elements: str
        default: []
        description: The peers that `cut_link` cuts off, each an IPv4 ADDRESS or ADDRESS:PORT.
      firewall_isolation_seconds:
        type: int
        default: 0
        description: >-
          Time after which an isolation ends by itself, as it then also does at a reboot; 0 to keep it until `rejoin`.
      firewall_revert_seconds:
        type: int
        default: 120
        description: Time after which a rule change is rolled back unless a new connection has confirmed it.
  preflight: *main
  isolate: *main
  cut_link: *main
  rejoin: *main
  persist:
    short_description: Internal. Remove the time limit of an isolation, or fail if it has already ended
    options: {}
  compare:
    short_description: Internal. Refuse rules that would cut off clients, services or other software
    options: {}
  prepare:
    short_description: Internal. Write the rules without loading them
    options: {}
  load:
    short_description: Internal. Load the prepared rules, with a rollback timer
    options: {}
  confirm:
    short_description: Internal. Keep the loaded rules
    options: {}
  switch:
    short_description: Internal. Load the prepared rules, and keep them if SSH still works
    options: {}
  revert:
    short_description: Internal. Roll back unconfirmed rules now
    options: {}
