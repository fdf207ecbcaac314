argument_specs:
  main: &main
    short_description: The pre-deployment checklist, each item a check of the running system
    options:
      verify_address:
        type: str
        required: true
        description: Address of the host that is looked at.
      verify_from:
        type: str
        required: true
        description: Another host of the inventory, from which the network is tried.
      verify_openings:
        type: list
        elements: dict
        required: true
        description: The openings the host's firewall should have, each with name, ports and from.
      verify_admin_networks:
        type: list
        elements: str
        required: true
        description: Networks from which the host takes SSH.
      verify_ssh_port:
        type: int
        required: true
        description: The host's SSH port.
      verify_ca_file:
        type: path
        required: true
        description: The CA's certificate, on the host that looks.
      verify_edge_ports:
        type: list
        elements: int
        default: []
        description: Ports of the host's edge; empty where it has none.
      verify_registry_port:
        type: int
        default: 0
        description: Port of the host's image registry; 0 where it has none.
      verify_owns_kernel:
        type: bool
        default: true
        description: Whether the host has a kernel of its own, which records for it.
      verify_keeps_time:
        type: bool
        default: true
        description: Whether the host sets its own clock.
      verify_images:
        type: dict
        default: {}
        description: Images to ask Debian about on this host, by name; empty where none are held.
      verify_metrics_directory:
        type: path
        default: /var/lib/prometheus/node-exporter
        description: Where the host's jobs leave metrics for the node exporter to read.
      verify_backup_nodes:
        type: list
        elements: str
        default: []
        description: Names of the host's nodes, each of which is to be backed up; empty where it has none.
      verify_proves_restores:
        type: bool
        default: false
        description: Whether restore drills run on this host.
      verify_more_items:
        type: list
        elements: dict
        default: []
        description: Items that another role found on this host, each with section, item, passed and evidence.
  report:
    short_description: The table, the JSON file and the verdict over all hosts
    options:
      verify_hosts:
        type: list
        elements: str
        required: true
        description: The hosts that were looked at.
      verify_node_zones:
        type: list
        elements: str
        required: true
        description: The zone of each node of the region.
      verify_monitors:
        type: list
        elements: str
        default: []
        description: The hosts that watch all others.
      verify_accepted:
        type: dict
        default: {}
        description: Items that this inventory lives without, each with the reason. They are looked at and shown, and do not fail the checklist.
      verify_strict:
        type: bool
        default: true
        description: Whether an item that is not set up or not due yet fails the checklist. Otherwise it is shown as WARN.
      verify_pending:
        type: list
        elements: str
        default: []
        description: Items that the inventory has not set up yet.
      verify_has_standby:
        type: bool
        default: true
        description: Whether there is a second region, and so a failover to drill.
      verify_runbooks_directory:
        type: path
        required: true
        description: Directory of the runbooks on the control machine, with a README.md that says for which incident each of them is.
      verify_report_file:
        type: path
        required: true
        description: File on the control machine for the verdicts, as JSON.
  preflight: *main
