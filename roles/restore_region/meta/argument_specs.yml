argument_specs:
  main: &main
    short_description: Plan, preview and record a point-in-time restore of a region, or read single keys from backups
    options:
      restore_region_to:
        type: str
        default: "{{ to | default('') | utc_timestamp }}"
        description: The target time, such as 2026-05-01T10:14:59Z (-e to=).
      restore_region_undo:
        type: str
        default: "{{ undo | default('') | run_name }}"
        description: Alternatively, the run to roll back (-e undo=).
      restore_region_abandon:
        type: str
        default: "{{ abandon | default('') | run_name }}"
        description: Alternatively, the interrupted run to cancel, if it has swapped no data (-e abandon=).
      restore_region_accept_unseen:
        type: str
        default: "{{ accept_unseen | default('') }}"
        description: >-
          The name of the region being restored, to confirm that nobody will promote the unreachable standby (-e
          accept_unseen=).
      restore_region_without:
        type: list
        elements: str
        default: "{{ without | default([]) | node_names(restore_region_nodes) }}"
        description: Permanently lost nodes to leave out (-e without=). They must be emptied before they return.
      restore_region_run:
        type: str
        default: >-
          {{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name
          | default('by_hand') }}
        description: Name of this run.
      restore_region_reason:
        type: str
        default: "{{ reason | default('') }}"
        description: The reason for the audit log.
      restore_region_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node (redis_node_data_directory).
      restore_region_load_timeout_seconds:
        type: int
        default: 3600
        description: How long Redis may take to load the restored data.
      restore_region_follow_timeout_seconds:
        type: int
        default: 600
        description: How long the standby region may take to resync.
      restore_region_face:
        type: str
        default: "{{ face | default('') }}"
        description: For extract, the mode of the keys, cp or ap (-e mode=).
      restore_region_key:
        type: str
        default: "{{ key | default('') }}"
        description: For extract, the key (-e key=).
      restore_region_prefix:
        type: str
        default: "{{ prefix | default('') }}"
        description: For extract, a key prefix instead (-e prefix=).
      restore_region_max_keys:
        type: int
        default: "{{ max_keys | default(100) }}"
        description: The most keys that extract accepts (-e max_keys=).
      restore_region_host_nodes:
        type: list
        elements: dict
        required: true
        description: This host's nodes, each with name and host (its inventory name).
      restore_region_nodes:
        type: list
        elements: dict
        required: true
        description: The region's nodes, in the same form.
  preflight: *main
  side: *main
  plan: *main
  keys: *main
  begin:
    short_description: Mark the restore as started
    options: &plan_options
      restore_region_plan:
        type: dict
        required: true
        description: The output restore_region_planned, set by plan.
  end:
    short_description: Mark the restore as finished
    options: *plan_options
  fenced:
    short_description: Check that every node is fenced, or lift the fence and fail
    options: *plan_options
  adopt:
    short_description: Activate the region at a new epoch, or lift the fence of an abandoned run
    options: *plan_options
  verify:
    short_description: Wait until the standby has the restored data
    options: *plan_options
  preview:
    short_description: Show what the restore would change on each node
    options: &private_nodes_options
      restore_region_private_nodes: &private_nodes
        type: list
        elements: str
        required: true
        description: This host's nodes whose data role restore has staged.
  leave:
    short_description: Remove the staged data and fail, for a rescue block
    options: *private_nodes_options
  remove:
    short_description: Remove the staged data
    options: *private_nodes_options
  extract:
    short_description: Save keys from the staged data on the control machine
    options:
      restore_region_private_nodes: *private_nodes
      restore_region_extracts:
        type: path
        required: true
        description: Directory for the extracts on the control machine. They contain user data.
