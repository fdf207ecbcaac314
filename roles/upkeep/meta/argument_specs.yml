argument_specs:
  main: &main
    short_description: Drain, update, reboot or replace a host without failing a request
    options:
      upkeep_host:
        type: str
        default: "{{ host | default('') }}"
        description: Name of the host to replace, from the operator's -e host=...
      upkeep_regions: &regions
        type: dict
        required: true
        description: "For each region its nodes: name, host and address."
      upkeep_addresses:
        type: dict
        required: true
        description: Address of each host of the inventory.
      upkeep_only_here:
        type: list
        elements: str
        default: []
        description: Descriptions of data that exists only on this host, shown in the plan.
      upkeep_region:
        type: str
        default: ""
        description: The region of the host; empty for one without nodes.
      upkeep_nodes:
        type: list
        elements: str
        default: []
        description: Names of the host's nodes.
      upkeep_zone:
        type: str
        default: ""
        description: The zone of the host's edge.
      upkeep_urls:
        type: list
        elements: str
        default: []
        description: URLs of the host's edge.
      upkeep_names_seconds: &names_seconds
        type: int
        default: 10
        description: How long clients may keep using an edge after its app instances have stopped.
      upkeep_poweroff_seconds: &poweroff_seconds
        type: int
        default: 20
        description: The limit on upkeep_names_seconds at a power-off, because providers cut a slow shutdown short.
      upkeep_ready_seconds:
        type: int
        default: 120
        description: Timeout for the nodes and edge to return to service.
      upkeep_work:
        type: str
        default: update
        choices: [update, replace]
        description: For begin. The kind of maintenance.
      upkeep_reboot:
        type: str
        default: "{{ reboot | default('') | string | lower }}"
        choices: ["", "true", "false"]
        description: >-
          Always (true) or never (false) reboot, from the operator's -e reboot=...
          Empty reboots only the hosts that need it.
      upkeep_restart_command:
        type: str
        default: ""
        description: >-
          Command on the control machine that reboots a host; the host's name is appended.
          Empty for hosts that can reboot themselves.
      upkeep_boot_seconds:
        type: int
        default: 900
        description: Timeout for a host to come back after a reboot.
  preflight: *main
  updates: *main
  chosen: *main
  update: *main
  restart: *main
  look: *main
  replacement: *main
  others: *main
  before: *main
  begin: *main
  drain: *main
  back: *main
  done: *main
  remaining:
    short_description: Internal. Fail unless a quorum, an edge, a name server and a source of leases remain
    options:
      upkeep_regions: *regions
      upkeep_outages:
        type: list
        elements: list
        default: []
        description: >-
          The planned outages, one after the other. Each lists what is down together, as `HOST`, `HOST/edge` or
          `HOST/witness`.
      upkeep_name_servers:
        type: list
        elements: dict
        default: []
        description: "The name servers' hosts: name, and the address at which this host reaches each."
      upkeep_domain:
        type: str
        default: ""
        description: The domain that they serve; empty if Holdfast runs no name servers.
      upkeep_witness_host:
        type: str
        default: ""
        description: The host of the witness, if there is one.
  monitor:
    short_description: Export metrics on pending image updates, a pending reboot and the last upkeep
    options:
      upkeep_succeeded:
        type: bool
        default: false
        description: Set by `holdfast-deploy upkeep` in its last step, to record its success.
  boot:
    short_description: Internal. Drain the host at shutdown; at boot, repair the logs and wait for the clock
    options:
      upkeep_names_seconds: *names_seconds
      upkeep_poweroff_seconds: *poweroff_seconds
  start:
    short_description: Internal. Start a drained zone's containers as they were deployed
    options: {}
