argument_specs:
  main: &main
    short_description: Change a region's nodes to match the inventory, without downtime
    options:
      membership_regions:
        type: dict
        default: "{{ regions }}"
        description: The target nodes of each region, each with name, host, address and port.
      membership_gone:
        type: list
        elements: str
        default: "{{ [gone | default([])] | flatten | map('split', ',') | flatten }}"
        description: >-
          Addresses of departing hosts that are permanently lost (-e gone=). AP writes that only they had are lost.
  preflight: *main
  begin: *main
  change: *main
  left: *main
  # The entry points below also run on hosts that were removed from the inventory, so they take no variables.
  drain: &leaving
    short_description: Drain and clean up a departing host
    options: {}
  reach: *leaving
  retire: *leaving
  done: *leaving
