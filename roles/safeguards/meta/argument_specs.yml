argument_specs:
  main: &main
    short_description: Internal. Check a zone over new connections, before and after a change
    options:
      safeguards_zone:
        type: dict
        default: {}
        description: >-
          What the inventory wants on a zone host: nodes, edge_address, edge_ports, certificate_names,
          has_standby and has_witness. Empty on other hosts.
      safeguards_wait_seconds:
        type: int
        default: 60
        description: How long a zone may take to pass its checks again after its nodes, instances or edge have changed.
  preflight: *main
  recheck: *main
  begin: &step
    short_description: Internal. Enclose one step of a rollout on a zone
    options:
      safeguards_step:
        type: str
        required: true
        description: The step's name, under which the host records it until it has passed.
  end: *step
