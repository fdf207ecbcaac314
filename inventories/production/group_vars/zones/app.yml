# App instances per mode (CP and AP) in each zone. With 1, a rollout interrupts the zone, and its edge forwards to the
# other zones.
app_replicas: 2

# Timeout for a request to the Redis nodes, in seconds. Use several times the slowest round trip between zones plus the
# slowest fsync, and less than edge_server_timeout_seconds. Too short: healthy nodes count as failed, circuit breakers
# open and writes return outcome_unknown. Too long: clients wait that long during a partition. By default it follows
# zone_round_trip_ms.
# app_network_timeout_seconds: 1.0

# Replication lag above which an AP response has "stale": true, in milliseconds. Set it to the oldest data that your
# clients can safely act on. Too low: every response is stale and the flag gets ignored.
app_max_staleness_ms: 5000

# How far another zone's clock may be ahead before its AP writes are parked (held back), in milliseconds. Set it above
# the skew that your NTP setup guarantees. Too low: valid writes are parked. Too high: writes from a fast clock override
# later writes.
app_max_clock_drift_ms: 500

# Maximum value size, in bytes. The app instance and every node hold each value in memory.
app_max_value_bytes: 1048576

# Memory on each node for AP writes queued for an unreachable zone, in bytes. Beyond it the oldest are dropped, and that
# zone does a full resync when it returns. Above a quarter of redis_node_maxmemory_bytes, one unreachable zone can fill
# the other nodes, which also stops CP writes.
app_outbox_max_bytes: "{{ (redis_node_maxmemory_bytes | int / 4) | int }}"

# Level of the operational log: WARNING or ERROR in production. The audit log is always on.
app_log_level: WARNING

# Whether the audit log has keyed hashes instead of keys and client addresses. Keep it on if logs leave the region or
# keys can identify people. Turning it off simplifies investigations, but makes the log personal data.
app_audit_pseudonymise: true

# Too low: clients get 429 in normal use. Too high: one client can overload the zone.
# app_token_rate_limits: 60000 per minute  # for each token without a limit of its own
# For each address without a valid token, and for tokens that have no other limit.
app_rate_limits: 1000 per hour;100 per minute

# How long a stopping instance keeps serving after it reports not ready, in seconds. It must exceed the 2 s that the
# edge needs to notice, or requests fail during every rollout.
app_drain_seconds: 5

# A node's circuit breaker opens after this many failed calls within the window, if at least half of all calls failed.
# Too low: a brief glitch takes a healthy node out for a while. Too high: requests keep waiting for a dead node.
app_circuit_breaker_threshold: 5
app_circuit_breaker_window_seconds: 10

# Worker processes per instance. Each uses up to one core; with several, raise the limits below to one core and at least
# 128M per worker.
app_workers: 1

# CPU (cores) and memory (K, M, G) limits of each container.
app_cpus: "1.0"
app_memory_limit: 512M
