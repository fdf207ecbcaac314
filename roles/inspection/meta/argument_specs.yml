argument_specs:
  main: &main
    short_description: Internal. Compare the running host with what was deployed to it
    options:
      inspection_expected:
        type: dict
        default: {units: [], compose_files: []}
        description: The `units` that must be enabled and running, and the `compose_files` whose containers must exist.
  repair: *main
  install: *main
