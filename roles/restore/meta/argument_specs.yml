argument_specs:
  main: &main
    short_description: Nodes of a host are brought to what they were at a moment, or emptied; what they had is kept
    options:
      restore_nodes:
        type: list
        elements: str
        default: []
        description: Names of the nodes of this host that are restored.
      restore_to: &to
        type: str
        default: newest
        description: The moment, as 2026-05-01T10:14:59Z; `newest` for the newest backup; `nothing` for an empty node, which the others fill.
      restore_from:
        type: str
        default: host
        choices: [host, repository]
        description: Which backups - the host's own, or those in its repository. Where the host has none, the latter are taken anyway.
      restore_undo:
        type: str
        default: ""
        description: For undo_find and undo, the run whose kept data comes back; the end of the kept directory's name.
      restore_undo_again:
        type: bool
        default: true
        description: Whether undo_find takes a node that has that data already, as after an interruption. It is neither stopped nor judged then.
      restore_run:
        type: str
        default: "{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('by_hand') }}"
        description: Name of this run. What a node had is kept under <node>.before-<restore_run>.
      restore_command:
        type: str
        default: docker exec app_cp_1 holdfast
        description: What runs `holdfast` on the host; the command `holdfast` itself also works where no instance of the service runs yet.
      restore_host_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of this host.
        options: &node
          name: {type: str, required: true, description: Name of the node and of its container.}
          host: {type: str, required: true, description: Inventory name of the host.}
          address: {type: str, required: true, description: Address at which the other zones reach the node.}
          port: {type: int, required: true, description: TCP port (TLS) of the node.}
      restore_peers:
        type: list
        elements: dict
        required: true
        description: The region's other nodes. Same form.
        options: *node
      restore_image:
        type: str
        required: true
        description: The service's image by digest, as playbooks/images.yml recorded it; it has `holdfast backup`.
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
        description: Memory limit of the container that makes the restored files.
      restore_start_timeout_seconds:
        type: int
        default: 3600
        description: How long Redis may take to load what was restored.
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
    short_description: Takes a fresh backup of each node whose newest one in the repository is too old for restore_to
    options:
      restore_to: *to
      restore_backups:
        type: list
        elements: dict
        required: true
        description: "The newest backup of each node: host (its inventory name), node, and at (the snapshot's time)."
