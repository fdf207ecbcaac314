argument_specs:
  main: &main
    short_description: Docker Engine and the Compose plugin from Debian, with access to the private registry
    options:
      docker_engine_registry_address:
        type: str
        required: true
        description: Address and port of the private registry, as written in image names.
      docker_engine_registry_username:
        type: str
        required: true
        description: User that pulls and pushes images.
      docker_engine_registry_password:
        type: str
        required: true
        description: That user's password.
      docker_engine_registry_ca_file:
        type: path
        required: true
        description: PEM file on the control machine with the CA of the registry's certificate.
      docker_engine_builds_images:
        type: bool
        default: false
        description: Whether images are built on this host.
      docker_engine_compose_files:
        type: list
        elements: str
        default: []
        description: >-
          Compose files in /opt/holdfast that make up the host's one Compose project, each written by the role it is
          named after.
      docker_engine_log_max_size:
        type: str
        default: 10m
        description: Size at which a container's log file is rotated.
      docker_engine_log_max_files:
        type: int
        default: 3
        description: Number of log files kept for each container.
      docker_engine_address_pools:
        type: list
        elements: dict
        default: []
        description: >-
          Address ranges for container networks; empty for Docker's default (172.17.0.0/16 to
          172.31.0.0/16, then 192.168.0.0/16). Machines in a range that Docker uses cannot reach the host.
          Existing networks are not changed.
        options:
          base:
            type: str
            required: true
            description: The range (CIDR).
          size:
            type: int
            required: true
            description: "Length of each network's prefix, such as 24."
      docker_engine_bip:
        type: str
        default: ""
        description: >-
          Address and prefix of Docker's own bridge, such as 10.201.0.1/24; empty for the first network of the ranges.
      docker_engine_mtu:
        type: int
        default: 0
        description: >-
          MTU of container networks, in bytes; 0 for Docker's default of 1500.
          Set it if the hosts' network has a smaller MTU. Existing networks are not changed.
      docker_engine_reached:
        type: list
        elements: dict
        default: []
        description: Addresses that Docker's networks must not overlap. The playbooks fill this in from the inventory.
        options:
          name:
            type: str
            required: true
            description: Where the addresses come from.
          networks:
            type: list
            elements: str
            required: true
            description: "Addresses, networks and names."
          needed:
            type: bool
            default: false
            description: Whether Holdfast depends on them.
  preflight: *main
  settled:
    short_description: Wait for an interrupted run's Compose process and remove the temporary containers it left
  keep_images:
    short_description: Protect the running images and those for a rollback from docker image prune
    options:
      docker_engine_kept_images:
        type: list
        elements: dict
        default: []
        description: "For each version to keep, its images by role name."
  compare:
    short_description: Internal. Find out whether the daemon's configuration would change
    options: {}
  reconfigure:
    short_description: Internal. Write the daemon's configuration, and restart it if that changed
    options: {}
