argument_specs:
  main: &main
    short_description: Track which version runs where, which ran before, and which were rolled back
    options:
      versions_file:
        type: path
        required: true
        description: The version history, on the control machine.
      versions_known:
        type: list
        elements: dict
        default: []
        description: Its current entries, newest first.
      versions_data_format:
        type: int
        default: 1
        description: The data format to record in it.
      versions_locked:
        type: dict
        default: {}
        description: The inventory's images with the hashes of their sources (images_locked).
      versions_images:
        type: dict
        default: {}
        description: The image of each of a zone's roles, by role name.
      versions_serving:
        type: list
        elements: str
        default: []
        description: Hosts of the active region, in rollout order.
      versions_to:
        type: str
        default: "{{ to | default('', true) | trim | lower }}"
        description: The target version or `previous` (-e to=); empty for the version that the inventory describes.
      versions_running:
        type: dict
        default: {}
        description: For record and leave, the version to record.
      versions_why:
        type: str
        default: ""
        description: For leave, the reason for the rollback; empty to use the probe's findings.
      versions_judged_file:
        type: path
        default: ""
        description: For leave, the file in which role drill saved those findings.
  preflight: *main
  look: *main
  choose: *main
  plan: *main
  fetch: *main
  record: *main
  leave: *main
  format: *main
  running: *main
  note: *main
  agreed: *main
