argument_specs:
  main: &main
    short_description: Which region serves - seen, fenced and promoted through the guards of its nodes
    options:
      region_epoch:
        type: int
        default: 0
        description: The region epoch that fence, unfence and promote write; above every one seen, or that of a fence.
      region_reason:
        type: str
        default: ""
        description: Why, for the audit log.
      region_changes_nodes:
        type: bool
        default: false
        description: Of recorded. Whether this run may have other nodes than the region. runbooks/change_zones.yml sets it, and no inventory should.
      region_without:
        type: list
        elements: str
        default: "{{ without | default([]) | node_names(region_nodes | default([])) }}"
        description: Nodes that are gone for good and that a promotion does not wait for. What only they had is lost. -e without=<nodes or hosts>
      region_nodes:
        type: list
        elements: dict
        required: true
        description: "The region's nodes: name, and host by its inventory name."
      region_other:
        type: str
        required: true
        description: Name of the other region.
      region_rpo_seconds:
        type: int
        default: 300
        description: A takeover that may lose more seconds of acknowledged CP writes than this is refused.
      region_accept_data_loss_seconds:
        type: float
        default: "{{ accept_data_loss | default(0) | duration_seconds }}"
        description: Unless the operator accepts so many; -e accept_data_loss=...
      region_planned:
        type: bool
        default: false
        description: Whether the takeover is planned, so that nothing may be lost.
      region_replay:
        type: str
        default: "{{ replay | default('') }}"
        description: What becomes of writes that only the returned region holds; safe writes back what nothing has touched since, none leaves it. -e replay=...
      region_export_file:
        type: path
        required: true
        description: File on the control machine for such writes. It holds users' data.
      region_accept_unreached:
        type: bool
        default: false
        description: Whether it is known, by somebody who has seen it, that hosts that do not answer serve nobody.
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
  open: *main
  fence: *main
  unfence: *main
  remember: *main
  reopen: *main
  take_over: *main
  promote: *main
  recorded:
    short_description: The inventory means the regions that the nodes have recorded, or the run stops
    options:
      region_nodes:
        type: list
        elements: dict
        required: true
        description: "The region's nodes: name, and host by its inventory name."
      region_other_nodes:
        type: list
        elements: dict
        default: "{{ redis_node_other_region | default([]) }}"
        description: The other region's nodes; empty when there is one region.
  login:
    short_description: A host answers to SSH with the key that is known of it, or the run stops
    options:
      region_login_host:
        type: str
        default: "{{ host | default('') }}"
        description: Name of the host in the inventory; the operator's -e host=...
  reach:
    short_description: The play goes on with the hosts that answer
    options:
      region_accept_unreached:
        type: bool
        default: false
        description: Whether it is known, by somebody who has seen it, that hosts that do not answer serve nobody.
  differences: &differences
    short_description: In what the nodes of this region differ, and why
    options:
      region_face:
        type: str
        default: "{{ face | default('') }}"
        description: The face of region_key, cp or ap. -e face=...
      region_key:
        type: str
        default: "{{ key | default('') }}"
        description: The only key to compare; empty for all. -e key=...
  heal: *differences
  healed: *differences
