argument_specs:
  main: &main
    short_description: Run the pre-deployment checklist against the live system
    options:
      verify_address:
        type: str
        required: true
        description: Address of the host to check.
      verify_from:
        type: str
        required: true
        description: Another inventory host, from which the network checks run.
      verify_source_address:
        type: str
        default: ""
        description: The address from which the host sees verify_from connect, if there is NAT between them.
      verify_public_address:
        type: str
        default: "{{ verify_address }}"
        description: The address at which the control machine reaches the host's services.
      verify_openings:
        type: list
        elements: dict
        required: true
        description: The openings the host's firewall should have, each with name, ports and from.
      verify_builtin_openings:
        type: list
        elements: dict
        default: []
        description: More openings of the same form, as in firewall_builtin_openings.
      verify_admin_networks:
        type: list
        elements: str
        required: true
        description: Networks that may connect over SSH.
      verify_ssh_port:
        type: int
        required: true
        description: The host's SSH port.
      verify_ca_file:
        type: path
        required: true
        description: Path of the CA certificate on verify_from.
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
        description: Whether the host has its own kernel, and so its own auditd rules.
      verify_keeps_time:
        type: bool
        default: true
        description: Whether the host sets its own clock.
      verify_images:
        type: dict
        default: {}
        description: Images on this host to check for Debian security updates, by name; empty for none.
      verify_scanner:
        type: str
        default: osv-scanner
        description: Name or absolute path of osv-scanner 2 on the control machine.
      verify_advisory_directory:
        type: str
        default: ""
        description: Absolute path of the scanner's offline database on the control machine; empty to query OSV online.
      verify_ignored_advisories:
        type: list
        elements: str
        default: []
        description: IDs of advisories that do not affect you, such as CVE-2026-1234.
      verify_metrics_directory:
        type: path
        default: /var/lib/prometheus/node-exporter
        description: Directory of node_exporter's textfile collector.
      verify_backup_nodes:
        type: list
        elements: str
        default: []
        description: Names of the host's nodes that must be backed up; empty for none.
      verify_proves_restores:
        type: bool
        default: false
        description: Whether restore drills run on this host.
      verify_recovery:
        type: dict
        default: {}
        description: >-
          On the operations host, the view `checklist` of the lookup recovery_kit.
          Empty to skip the items about off-site backups.
      verify_more_items:
        type: list
        elements: dict
        default: []
        description: Items that another role found on this host, each with section, item, passed and evidence.
  report:
    short_description: Print the results of all hosts, write the JSON report, and fail if an item failed
    options:
      verify_hosts:
        type: list
        elements: str
        required: true
        description: The hosts that were checked.
      verify_node_zones:
        type: list
        elements: str
        required: true
        description: The zone of each node of the region.
      verify_monitors:
        type: list
        elements: str
        default: []
        description: The monitoring hosts.
      verify_accepted:
        type: dict
        default: {}
        description: >-
          Waived items, as title (or ID) and reason. They are still checked and shown, but do not fail the checklist.
      verify_strict:
        type: bool
        default: true
        description: >-
          Whether an item that is not set up or not due yet fails the checklist. Otherwise it is shown as WARN.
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
        description: Directory of the runbooks on the control machine. Its README.md maps incidents to runbooks.
      verify_report_file:
        type: path
        required: true
        description: File on the control machine for the verdicts, as JSON.
  preflight: *main
