argument_specs:
  main: &main
    short_description: Internal. Check a zone over new connections, before and after a change
    options:
      safeguards_zone:
        type: dict
        default: {}
        description: >-
          What the inventory wants on a zone host: name, domain, nodes, edge_address, edge_ports, certificate_names,
          has_standby and has_witness. Empty on other hosts.
      safeguards_zone_hosts:
        type: list
        elements: str
        default: []
        description: The hosts of all zones, in both regions.
      safeguards_wait_seconds:
        type: int
        default: 60
        description: How long a zone may take to pass its checks again after a change.
  preflight: *main
  recheck: *main
  compare: *main
  keep: *main
  serving: *main
  any_serving: *main
  begin: &step
    short_description: Internal. Enclose one step of a rollout on a host
    options:
      safeguards_step:
        type: str
        required: true
        description: The step's name, under which the host records it until it has passed.
      safeguards_connections:
        type: list
        elements: str
        default: []
        description: The connections from other zones that get through now. Those at `begin` must still do so at `end`.
  end: *step
