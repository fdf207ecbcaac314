argument_specs:
  main: &main
    short_description: Detect, fence and promote regions through the guards of their nodes
    options:
      region_epoch:
        type: int
        default: 0
        description: >-
          The region epoch that fence, unfence and promote write. It is above every epoch seen, or that of the fence to
          lift.
      region_reason:
        type: str
        default: ""
        description: The reason for the audit log.
      region_changes_nodes:
        type: bool
        default: false
        description: >-
          Whether recorded lets the inventory differ from the deployed nodes. Set by runbooks/change_zones.yml;
          never set it in an inventory.
      region_without:
        type: list
        elements: str
        default: "{{ without | default([]) | node_names(region_nodes | default([])) }}"
        description: >-
          Permanently lost nodes to leave out of a promotion (-e without=). Writes that only they had are lost.
      region_nodes: &nodes
        type: list
        elements: dict
        required: true
        description: The region's nodes, each with name and host (its inventory name).
      region_other:
        type: str
        required: true
        description: Name of the other region.
      region_rpo_seconds:
        type: int
        default: 300
        description: A failover that could lose more than this many seconds of acknowledged CP writes is refused.
      region_accept_data_loss_seconds:
        type: float
        default: "{{ accept_data_loss | default(0) | duration_seconds }}"
        description: A larger loss that the operator accepts (-e accept_data_loss=).
      region_claims:
        type: bool
        default: false
        description: For promote. Claim the witness and wait out the old region's leases first.
      region_planned:
        type: bool
        default: false
        description: Whether this is a switchover, which must lose no write.
      region_replay:
        type: str
        default: "{{ replay | default('') }}"
        description: >-
          What to do with unreplicated writes (-e replay=). safe writes back those whose keys have not changed since;
          none writes nothing back.
      region_export_file:
        type: path
        required: true
        description: File on the control machine for unreplicated writes. It contains user data.
      region_accept_unreached: &accept_unreached
        type: bool
        default: false
        description: Whether the operator has confirmed that unreachable hosts serve no clients.
  preflight: *main
  observe: *main
  plan: *main
  serves: *main
  hand_over: *main
  export: *main
  come_back: *main
  opening: *main
  closed: *main
  start: *main
  start_available: *main
  open: *main
  fence: *main
  unfence: *main
  remember: *main
  reopen: *main
  take_over: *main
  promote: *main
  recorded:
    short_description: Check that the inventory matches the deployed regions
    options:
      region_nodes: *nodes
      region_other_nodes:
        type: list
        elements: dict
        default: "{{ redis_node_other_region | default([]) }}"
        description: The other region's nodes; empty when there is one region.
  login:
    short_description: Check that a host accepts SSH with its known host key
    options:
      region_login_host:
        type: str
        default: "{{ host | default('') }}"
        description: Inventory name of the host (-e host=).
  reach:
    short_description: Continue the play on the hosts that accept SSH
    options:
      region_accept_unreached: *accept_unreached
  differences: &differences
    short_description: Find and explain differences between this region's nodes
    options:
      region_face:
        type: str
        default: "{{ face | default('') }}"
        description: The mode of region_key, cp or ap (-e mode=).
      region_key:
        type: str
        default: "{{ key | default('') }}"
        description: The only key to compare (-e key=); empty for all keys.
  heal: *differences
  healed: *differences
  active:
    short_description: Detect the active region
  auto:
    short_description: Read the state of automatic failover
    options: {}
  auto_reset:
    short_description: End a claim at the witness, from the active region
    options: {}
  taken_over:
    short_description: Wait until the agents have promoted this region
    options: &takeover
      region_takeover_seconds:
        type: int
        default: 90
        description: How long to wait.
  skip_down:
    short_description: Drop the hosts that do not accept SSH from the run
    options: &probe
      region_probe_timeout_seconds:
        type: int
        default: 5
        description: >-
          How long a host's SSH server or Docker may take to answer before a disaster runbook continues without that
          host.
      region_probe_hosts:
        type: list
        elements: str
        default: "{{ evidence_records_hosts | default([]) }}"
        description: >-
          Hosts outside the play to probe at the same time, so that the run does not wait for them at its end.
  skip_broken:
    short_description: Like skip_down, and also drop the hosts without Docker or disk space
    options: *probe
  can_serve:
    short_description: Check that an edge and app instances run in this region
    options: {}
  switchover_idle:
    short_description: Wait for this host's switchover worker to end
    options: {}
  switchover_supported:
    short_description: Check that every host's release has the switchover worker
    options: {}
  switchover:
    short_description: Let this region's hosts fence the other region and take over
    options:
      region_advertise_address:
        type: str
        default: "{{ redis_node_advertise_address | default('') }}"
        description: This host's address as the other region reaches it; empty for the address of its nodes.
  claimed:
    short_description: Internal. Wait until the agents have claimed the witness for this region
    options: *takeover
