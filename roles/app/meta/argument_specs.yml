argument_specs:
  main: &main
    short_description: Run a zone's CP and AP app instances and its replicator
    options: &options
      app_image:
        type: str
        required: true
        description: Image reference with digest, as recorded by playbooks/images.yml.
      app_region:
        type: str
        required: true
        description: Name of the region.
      app_zone:
        type: str
        required: true
        description: Name of the zone.
      app_nodes:
        type: list
        elements: dict
        required: true
        description: All nodes of the region.
        options:
          name:
            type: str
            required: true
            description: Name of the node.
          host:
            type: str
            required: true
            description: Inventory name of its host.
          address:
            type: str
            required: true
            description: Address of the node; must be in its certificate.
          port:
            type: int
            required: true
            description: TCP port (TLS) of the node.
      app_peer_nodes:
        type: list
        elements: dict
        default: []
        description: >-
          The other region's nodes, in the format of app_nodes; empty with a single region.
          They tell this region when it has been superseded.
      app_node_access:
        type: dict
        default: {}
        description: >-
          By node name, the SSH host (ssh) and public_address of its host, if they differ from the node's address.
          Recorded on the host, so that runbooks can reach a machine that has left the inventory.
      app_changing_nodes:
        type: list
        elements: str
        default: []
        description: >-
          Names in app_nodes that are joining or leaving. Set by runbooks/change_zones.yml;
          do not set it in an inventory.
      app_peer_region:
        type: str
        default: ""
        description: Name of the other region, used in messages; empty with a single region.
      app_local_nodes:
        type: list
        elements: str
        required: true
        description: The zone's own nodes. The first takes the zone's AP writes; each has a replicator.
      app_replicas:
        type: int
        default: 2
        description: App instances per mode in the zone. With 1, a deployment interrupts the zone.
      app_redis_password:
        type: str
        required: true
        description: Password of the Redis user `service`.
      app_secret_key:
        type: str
        required: true
        description: Key that signs session tokens; the same in all zones.
      app_secret_key_previous:
        type: str
        default: ""
        description: Second key whose signatures are accepted while app_secret_key is rotated; otherwise empty.
      app_api_tokens:
        type: list
        elements: dict
        required: true
        description: The clients' tokens, hashed.
        options:
          name:
            type: str
            required: true
            description: "Name of the client, for limits and the audit log."
          role:
            type: str
            required: true
            choices: [read, write, admin]
            description: What the token may do.
          sha256:
            type: str
            required: true
            description: "SHA-256 of the token, in hexadecimal."
          prefixes:
            type: list
            elements: str
            description: "Key prefixes to which the token is limited; omit it to allow every key."
          rate_limit:
            type: str
            description: Overrides app_token_rate_limits and app_rate_limits for this token; may be `unlimited`.
      app_token_rate_limits:
        type: str
        default: ""
        description: Rate limits for each token without a rate_limit of its own; empty for app_rate_limits.
      # BEGIN generated from app/src/holdfast/settings.py by holdfast_cli.dev.declarations
      app_network_timeout_seconds:
        type: float
        default: 1.0
        description: >-
          The total time that a request may wait for nodes. Use several times the slowest round trip between zones.
      app_max_clock_drift_ms:
        type: int
        default: 500
        description: 'AP: how far another zone''s clock may be ahead before its writes are parked.'
      app_expiry_grace_seconds:
        type: int
        default: 1800
        description: >-
          How long expired keys take memory while all nodes and replicas are up to date, at most `TOMBSTONE_GRACE_SEC`.
          The inventory accepts 1200 to 86400, because a recovery merges backups up to 15 minutes apart.
      app_max_staleness_ms:
        type: int
        default: 5000
        description: 'AP: the lag above which reads report `"stale": true`.'
      app_max_value_bytes:
        type: int
        default: 1048576
        description: The largest value accepted. Large values draw on the memory budgets.
      app_log_level:
        type: str
        default: INFO
        choices:
          - DEBUG
          - INFO
          - WARNING
          - ERROR
        description: The minimum level of the operational log. The audit log is always on.
      app_circuit_breaker_threshold:
        type: int
        default: 5
        description: Failures in the window that open a node's breaker, if at least half of the calls failed.
      app_circuit_breaker_window_seconds:
        type: int
        default: 10
        description: The sliding window over which a circuit breaker counts failures.
      app_rate_limits:
        type: str
        default: 1000 per hour;100 per minute
        description: >-
          The rate limit of each address without a valid token, and of tokens that have no other limit; or `unlimited`.
      app_workers:
        type: int
        default: 1
        description: >-
          Worker processes per instance, up to 32; one per core gives the most throughput. Allow a core of `app_cpus`
          and 128 MiB of `app_memory_limit` for each.
      app_drain_seconds:
        type: int
        default: 5
        description: How long an instance keeps serving after SIGTERM, while `/health` reports `draining`.
      app_audit_pseudonymise:
        type: bool
        default: true
        description: Whether the audit log has keyed hashes in place of keys and client addresses.
      app_outbox_max_bytes:
        type: int
        default: 268435456
        description: >-
          The maximum size of a node's queue of AP writes for other zones, as Redis estimates it; at most a quarter of
          `maxmemory`. A zone that falls further behind needs a full merge.
      app_tfstate:
        type: bool
        default: false
        description: >-
          Whether CP mode serves the state backend for OpenTofu and Terraform. While it does, images without the backend
          are refused.
      app_failover_detection_seconds:
        type: int
        default: 6
        description: >-
          How long the active region must be silent, or without a lease, before the standby takes over, 4 to 3600.
      app_failover_rpo_seconds:
        type: int
        default: 300
        description: The most that a takeover may lose; at least the detection time plus 9.
      # END generated
      app_monitors:
        type: dict
        default: {}
        description: Prometheus servers that `holdfast health` queries for alerts; empty for none.
        options:
          addresses:
            type: list
            elements: str
            description: "Each Prometheus, as https://host:port."
          username:
            type: str
            description: A read-only user.
          password:
            type: str
            description: Its password.
      app_playbook_command:
        type: str
        default: ansible-playbook <playbook> -i inventories/<env>
        description: >-
          How operators run a playbook, for the commands that `holdfast health` suggests. Its path replaces <playbook>.
      app_cpus:
        type: str
        default: "1.0"
        description: CPU limit of each container.
      app_memory_limit:
        type: str
        default: 256M
        description: Memory limit of each container. A third of it is the budget for large values in transit.
      app_witness:
        type: str
        default: ""
        description: The witness as address:port, which also adds the failover agent; empty for none.
      app_only:
        type: list
        elements: str
        default: []
        description: For main, ready, drain and start. The containers to act on; empty for all.
      app_version_history:
        type: list
        elements: dict
        default: []
        description: The entries of versions.lock.yml. Preflight refuses the settings of a version that was rolled back.
  preflight: *main
  bootstrap: *main
  join: *main
  stop: *main
  drain: *main
  start: *main
  version: *main
  compatible: *main
  ready: *main
  verify: *main
  leases: *main
  layout:
    short_description: Internal. Read the nodes, regions and witness with which the service is deployed
    options: {}
  change_version:
    short_description: Internal. Replace the service's image and settings, and nothing else
    options: {}
  tokens:
    short_description: Internal. Apply only the tokens to the deployed containers
    options: *options
  tokens_preflight:
    short_description: Internal. Validate the tokens
    options: *options
