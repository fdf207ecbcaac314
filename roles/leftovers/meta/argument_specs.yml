argument_specs:
  main: &main
    short_description: List what belongs to no inventory node, with size and age, and remove the named entries
    options:
      leftovers_nodes:
        type: list
        elements: str
        required: true
        description: Names of the nodes of this host.
      leftovers_images:
        type: list
        elements: str
        required: true
        description: The inventory's images, by digest. They are kept even if unused.
      leftovers_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node (redis_node_data_directory).
      leftovers_store_directory:
        type: path
        default: /srv/holdfast/backup
        description: Directory with the backups of each node (backup_store_directory).
      leftovers_removed:
        type: list
        elements: str
        default: "{{ [remove | default([])] | flatten }}"
        description: >-
          Entries to remove, exactly as listed and prefixed with the host, from the operator's -e remove=[...].
  preflight: *main
  list: *main
  remove: *main
