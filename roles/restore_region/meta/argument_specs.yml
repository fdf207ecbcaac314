argument_specs:
  main: &main
    short_description: A whole region is put back to one moment, or single keys are read from it - what is found, previewed, recorded
    options:
      restore_region_to:
        type: str
        default: "{{ to | default('') | utc_timestamp }}"
        description: The moment, as 2026-05-01T10:14:59Z; -e to=...
      restore_region_undo:
        type: str
        default: "{{ undo | default('') | run_name }}"
        description: Instead of it the run that is taken back; -e undo=...
      restore_region_abandon:
        type: str
        default: "{{ abandon | default('') | run_name }}"
        description: Instead of both the run that was begun and is given up, as it put nothing back; -e abandon=...
      restore_region_accept_unseen:
        type: str
        default: "{{ accept_unseen | default('') }}"
        description: The region that is restored, typed by somebody who knows that nobody promotes the other one, which cannot be seen; -e accept_unseen=...
      restore_region_without:
        type: list
        elements: str
        default: "{{ without | default([]) | node_names(restore_region_nodes) }}"
        description: Nodes that are gone for good. They must be emptied before they return. -e without=...
      restore_region_run:
        type: str
        default: "{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('by_hand') }}"
        description: Name of this run.
      restore_region_reason:
        type: str
        default: "{{ reason | default('') }}"
        description: Why, for the audit log.
      restore_region_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node (redis_node_data_directory).
      restore_region_load_timeout_seconds:
        type: int
        default: 3600
        description: How long Redis may take to load the data of the moment.
      restore_region_follow_timeout_seconds:
        type: int
        default: 600
        description: How long the standby region may take to be filled anew.
      restore_region_face:
        type: str
        default: "{{ face | default('') }}"
        description: For extract, the face whose keys are wanted - cp or ap; -e face=...
      restore_region_key:
        type: str
        default: "{{ key | default('') }}"
        description: For extract, the key; -e key=...
      restore_region_prefix:
        type: str
        default: "{{ prefix | default('') }}"
        description: Or the beginning of the keys; -e prefix=...
      restore_region_max_keys:
        type: int
        default: "{{ max_keys | default(100) }}"
        description: More keys than this are refused; -e max_keys=...
      restore_region_host_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of this host. Name of the node, and inventory name of its host.
      restore_region_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of the region. Name of the node, and inventory name of its host.
  preflight: *main
  side: *main
  plan: *main
  keys: *main
  begin:
    short_description: It is recorded that the restore has begun
    options:
      restore_region_plan:
        type: dict
        required: true
        description: What plan.yml has found (the fact __restore_region_plan).
  end:
    short_description: It is recorded that the restore has ended
    options:
      restore_region_plan:
        type: dict
        required: true
        description: What plan.yml has found (the fact __restore_region_plan).
  fenced:
    short_description: Every node that is exchanged refuses, or the region serves as before
    options:
      restore_region_plan:
        type: dict
        required: true
        description: What plan.yml has found (the fact __restore_region_plan).
  adopt:
    short_description: The region serves again under a new epoch, or as before a run that is given up
    options:
      restore_region_plan:
        type: dict
        required: true
        description: What plan.yml has found (the fact __restore_region_plan).
  verify:
    short_description: The standby region holds what was restored
    options:
      restore_region_plan:
        type: dict
        required: true
        description: What plan.yml has found (the fact __restore_region_plan).
  preview:
    short_description: What the restore would change, node by node
    options:
      restore_region_private_nodes:
        type: list
        elements: str
        required: true
        description: Nodes of this host whose directory role restore has made.
  leave:
    short_description: What was made is removed, and the run fails; for a rescue
    options:
      restore_region_private_nodes:
        type: list
        elements: str
        required: true
        description: Nodes of this host whose directory role restore has made.
  remove:
    short_description: What was made for a look is removed
    options:
      restore_region_private_nodes:
        type: list
        elements: str
        required: true
        description: Nodes of this host whose directory role restore has made.
  extract:
    short_description: Keys as they were, in files on the control machine
    options:
      restore_region_private_nodes:
        type: list
        elements: str
        required: true
        description: Nodes of this host whose directory role restore has made.
      restore_region_extracts:
        type: path
        required: true
        description: Directory on the control machine for them. They hold users' data.
