# These size the replication backlog, which lets the standby region catch up after an outage without a full resync:
# bytes written to a node per second (the rate of master_repl_offset) times the seconds of outage. Each node needs that
# much memory on top of its data.
redis_node_write_bytes_per_second: 262144
redis_node_tolerated_outage_seconds: 600

# The data directory. Use a dedicated file system on a disk with fast, reliable fsync: every acknowledged write waits
# for one. Disk needed: about three times redis_node_maxmemory_bytes, for the AOF and its rewrite. A restore keeps the
# data that it replaces, so leave room for the data twice. A full disk stops the node. Changing the path does not move
# the data, and the playbook refuses to start an empty node.
redis_node_data_directory: /srv/holdfast/redis

# Maximum data per node, in bytes. Every node holds all keys of both modes, so this is the size of the whole data set.
# At the limit, writes are rejected; nothing is evicted. The container may use twice as much
# (redis_node_memory_limit_bytes) for copy-on-write during an AOF rewrite. If the host has less, the node is OOM-killed
# during a rewrite.
redis_node_maxmemory_bytes: 4294967296

# CPU limit of the node, in cores. Redis uses one for commands, and the second for TLS, fsync and AOF rewrites.
redis_node_cpus: "2.0"

# Startup timeout, in seconds. A node loads its whole AOF, at roughly 10 s per GiB; measure it with your data. Too
# short: a slow node stops the rollout.
redis_node_start_timeout_seconds: 300
