argument_specs:
  main: &main
    short_description: Run a host's Redis nodes, and never start one on a data directory that is unexpectedly empty
    options:
      redis_node_image:
        type: str
        required: true
        description: Image reference with digest, as recorded by playbooks/images.yml.
      redis_node_nodes:
        type: list
        elements: dict
        required: true
        description: The nodes of this host.
        options:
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
      redis_node_peers:
        type: list
        elements: dict
        required: true
        description: The region's other nodes, for the quorum check before a restart. Same format as redis_node_nodes.
      redis_node_bind_address:
        type: str
        default: 127.0.0.1
        description: Address of the host on which the nodes' ports are published.
      redis_node_data_directory:
        type: path
        default: /srv/holdfast/redis
        description: Directory with one data directory for each node.
      redis_node_maxmemory_bytes:
        type: int
        default: 1073741824
        description: Maximum data per node. Above it, writes are rejected; keys are never evicted.
      redis_node_memory_limit_bytes:
        type: int
        default: "{{ redis_node_maxmemory_bytes | int * 2 }}"
        description: >-
          Container memory limit, excluding the replication backlog. Twice the data by default, because an AOF rewrite
          copies pages.
      redis_node_cpus:
        type: str
        default: "1.0"
        description: CPU limit of the container.
      redis_node_maxclients:
        type: int
        default: 10000
        description: Maximum client connections per node. The open file limit is set to match.
      redis_node_start_timeout_seconds:
        type: int
        default: 300
        description: Startup timeout, including loading the AOF.
      redis_node_sync_timeout_seconds:
        type: int
        default: 3600
        description: Timeout for a replica's full resync.
      redis_node_service_password:
        type: str
        required: true
        description: Password of the Redis user `service`.
      redis_node_metrics_password:
        type: str
        default: ""
        description: >-
          Password of the Redis user `metrics`, which can read statistics but no keys. Empty disables the user.
      redis_node_backup_password:
        type: str
        default: ""
        description: Password of the read-only Redis user `backup`. Empty disables the user.
      redis_node_service_password_previous:
        type: str
        default: ""
        description: Second password accepted while redis_node_service_password is rotated; otherwise empty.
      redis_node_operator_password:
        type: str
        required: true
        description: Password of the Redis user `operator`, used by `docker exec NODE redis-cli`.
      redis_node_operator_password_previous:
        type: str
        default: ""
        description: Second password accepted while redis_node_operator_password is rotated; otherwise empty.
      redis_node_replica_password:
        type: str
        required: true
        description: Password of the Redis user `replica`, used for cross-region replication.
      redis_node_replica_password_previous:
        type: str
        default: ""
        description: Second password accepted while redis_node_replica_password is rotated; otherwise empty.
      redis_node_other_region:
        type: list
        elements: dict
        default: []
        description: >-
          The other region's nodes; replication pairs nodes by name. Same format as redis_node_nodes.
          Empty with a single region.
      redis_node_advertise_address:
        type: str
        default: ""
        description: >-
          The address at which the other region reaches this host's nodes, if it differs from theirs in
          redis_node_nodes.
      redis_node_follows_at_first:
        type: bool
        default: false
        description: >-
          Whether a new node starts as a replica of the other region. A deployment never changes the replication role of
          an existing node.
      redis_node_write_bytes_per_second:
        type: int
        default: 65536
        description: Expected write rate per node, in bytes of the replication stream. Sizes the replication backlog.
      redis_node_tolerated_outage_seconds:
        type: int
        default: 600
        description: >-
          Longest replica outage that needs no full resync. Multiplied by redis_node_write_bytes_per_second, it gives
          the backlog, which is added to the memory limits.
      redis_node_replace_lost:
        type: list
        elements: str
        default: []
        description: Nodes whose data is permanently lost and that may start empty. They do not vote until repaired.
      redis_node_has_agent:
        type: bool
        default: false
        description: >-
          Whether the failover agent and the switchover worker, which run as the nodes' user, may rewrite their role
          files.
      redis_node_planned:
        type: bool
        default: false
        description: >-
          For promote. True in a switchover, where the old primaries are running but fenced and should become replicas
          without a full resync.
      redis_node_without:
        type: list
        elements: str
        default: "{{ [without | default([])] | flatten | map('split', ',') | flatten }}"
        description: For promote. Permanently lost nodes to skip, from the operator's -e without=[...].
      redis_node_only:
        type: list
        elements: str
        default: []
        description: For leave. Names of the nodes to stop.
  preflight: *main
  observe: *main
  users: *main
  promote: *main
  primaries: *main
  swap: *main
  follow: *main
  leave: *main
  passed_on: *main
