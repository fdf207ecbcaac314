argument_specs:
  main: &main
    short_description: Restore a host's nodes to a point in time, or empty them, saving their current data
    options:
      restore_nodes:
        type: list
        elements: str
        default: []
        description: Names of the nodes on this host to restore.
      restore_to: &to
        type: str
        default: newest
        description: >-
          A point in time such as 2026-05-01T10:14:59Z, `newest` for the newest backup, or `nothing` for an empty node
          that its peers refill.
      restore_from:
        type: str
        default: host
        choices: [host, repository]
        description: >-
          Whether to use the host's local backups or its repository. A host without local backups uses the repository.
      restore_undo:
        type: str
        default: ""
        description: >-
          For undo_find and undo, the run whose saved data is brought back (the suffix of the saved directory's name).
      restore_undo_again:
        type: bool
        default: true
        description: >-
          Whether undo_find accepts a node that already has that data, as after an interruption.
          Such a node is neither stopped nor checked.
      restore_run:
        type: str
        default: >-
          {{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name
          | default('by_hand') }}
        description: Name of this run. A node's previous data is saved as <node>.before-<restore_run>.
      restore_command:
        type: str
        default: ""
        description: The command that runs `holdfast` on the host for a repair; empty to use any working container.
      restore_host_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of this host.
        options: &node
          name:
            type: str
            required: true
            description: Name of the node and of its container.
          host:
            type: str
            required: true
            description: Inventory name of the host.
          address:
            type: str
            required: true
            description: Address at which the other zones reach the node.
          port:
            type: int
            required: true
            description: TCP port (TLS) of the node.
      restore_peers:
        type: list
        elements: dict
        required: true
        description: The region's other nodes, in the same form.
        options: *node
      restore_image:
        type: str
        required: true
        description: The service's image by digest, as recorded by playbooks/images.yml. It provides `holdfast backup`.
      restore_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node (redis_node_data_directory).
      restore_store_directory:
        type: path
        default: /srv/holdfast/backup
        description: Directory with the backups of each node (backup_store_directory).
      restore_memory_limit_bytes:
        type: int
        default: 536870912
        description: Memory limit of the container that builds the restored files.
      restore_start_timeout_seconds:
        type: int
        default: 3600
        description: How long Redis may take to load the restored data.
  preflight: *main
  find: *main
  make: *main
  remove: *main
  swap: *main
  start: *main
  undo_find: *main
  undo: *main
  others: *main
  repair: *main
  verify: *main
  refresh:
    short_description: Take a fresh backup of each node whose newest snapshot is too old for restore_to
    options:
      restore_to: *to
      restore_backups:
        type: list
        elements: dict
        required: true
        description: "The newest backup of each node: host (its inventory name), node, and at (the snapshot's time)."
