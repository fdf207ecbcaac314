#!/bin/sh
# Runs in a node's container and promotes it. $1:$2, if given, is its fenced primary, to be demoted later without a full resync.
# The old primary must write nothing until then, not even an expiry, and this node must have all its earlier writes.
# swap.sh ends the pause, which can take 20 s on busy machines. The timeout only frees the old primary after a failed run.
offset() { timeout 2 redis-cli "$@" --raw info replication | tr -d '\r' | sed -n 's/^master_repl_offset://p'; }
if [ $# = 2 ] && timeout 2 redis-cli -e -h "$1" -p "$2" client pause 60000 write > /dev/null; then
  for _ in 1 2 3 4 5; do
    end=$(offset -h "$1" -p "$2")
    if [ -z "$end" ] || [ "$end" = "$(offset)" ]; then break; fi
    sleep 0.1
  done
fi
redis-cli -e replicaof no one && redis-cli --raw role
