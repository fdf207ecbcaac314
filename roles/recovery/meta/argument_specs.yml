argument_specs:
  main:
    short_description: Find out whether the host is empty, or part of an interrupted recovery
    options: {}
  idle:
    short_description: Fail while a recovery has not restored the data
    options: {}
  plan: &plan
    short_description: Check the backups, and choose the region, the nodes and the region epoch
    options:
      recovery_access: &access
        type: dict
        required: true
        description: The address and credentials of the backup repository, from the lookup recovery_kit.
      recovery_regions: &regions
        type: dict
        required: true
        description: The regions by name, each with its nodes (name and host).
      recovery_without: &without
        type: raw
        default: ""
        description: Hosts or nodes whose backups are not read, as a list or separated by commas.
      recovery_hosts:
        type: list
        elements: dict
        required: true
        description: The fact recovery_host_state of every host with nodes.
      recovery_to:
        type: str
        default: newest
        description: A point in time such as 2026-05-01T10:14:59Z, or `newest` for each node's newest backup.
  preflight: *plan
  record:
    short_description: Record the plan on the host
    options:
      recovery_activated:
        type: bool
        default: false
        description: Whether this run has activated the region.
      recovery_plan: &chosen
        type: dict
        required: true
        description: The fact recovery_planned.
  tools:
    short_description: Install what a restore needs, without starting the service or backups
    options: {}
  quiet:
    short_description: Fail if the old hosts still upload backups
    options:
      recovery_access: *access
      recovery_regions: *regions
      recovery_without: *without
      recovery_plan: *chosen
  adopt:
    short_description: Activate the restored region
    options:
      recovery_plan: *chosen
  end:
    short_description: Remove the host's record
    options: {}
