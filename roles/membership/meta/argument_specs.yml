argument_specs:
  main: &main
    short_description: A region has the nodes that the inventory gives it, and serves all the way there
    options:
      membership_regions:
        type: dict
        default: "{{ regions }}"
        description: "For each region the nodes that it is to have: name, host, address and port."
      membership_gone:
        type: list
        elements: str
        default: "{{ [gone | default([])] | flatten | map('split', ',') | flatten }}"
        description: Addresses of hosts that leave and are lost for good; the operator's -e gone=... AP writes that only they had are lost.
  preflight: *main
  begin: *main
  change: *main
  left: *main
  # These also run on hosts that the inventory has no more, and need nothing of it.
  drain: &leaving
    short_description: What has left a region is stopped
    options: {}
  reach: *leaving
  retire: *leaving
  done: *leaving
