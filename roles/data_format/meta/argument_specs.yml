argument_specs:
  main: &main
    short_description: Keep every zone on the deployment's data format, and switch it to format 2
    options:
      data_format_hosts:
        type: list
        elements: str
        required: true
        description: The hosts of all zones in both regions, whether or not they are in this run.
      data_format_nodes:
        type: list
        elements: str
        required: true
        description: Names of this host's Redis nodes.
      data_format_recorded:
        type: int
        default: 1
        description: The format in versions.lock.yml. Used only if the hosts cannot tell.
  preflight: *main
  switch: *main
  verify: *main
