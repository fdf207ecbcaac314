argument_specs:
  main: &main
    short_description: It is known which version runs where, which ran before, and from which a run went back
    options:
      versions_file:
        type: path
        required: true
        description: File on the control machine in which they are recorded.
      versions_known:
        type: list
        elements: dict
        default: []
        description: What it holds now, the newest first.
      versions_locked:
        type: dict
        default: {}
        description: The images of the inventory with the hashes of their sources (images_locked).
      versions_images:
        type: dict
        default: {}
        description: The image that each of a zone's roles is given, by the role's name.
      versions_serving:
        type: list
        elements: str
        default: []
        description: Hosts of the region that serves, in the order in which they are changed.
      versions_to:
        type: str
        default: "{{ to | default('', true) | trim | lower }}"
        description: The version that is meant, or previous; empty for what the inventory comes to. The operator's -e to=.
      versions_running:
        type: dict
        default: {}
        description: Of record and leave. The version that is written down.
      versions_why:
        type: str
        default: ""
        description: Of leave. Why a run went back from it; empty for what clients' figures say.
      versions_judged_file:
        type: path
        default: ""
        description: Of leave. Those figures, as role drill has written them.
  preflight: *main
  look: *main
  choose: *main
  plan: *main
  fetch: *main
  record: *main
  leave: *main
  note: *main
  agreed: *main
