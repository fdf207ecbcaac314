#!/bin/sh
# Runs in a node's container. Makes it a replica of $1:$2, and waits up to $3 seconds for the sync and AOF rewrite.
info() { redis-cli --raw info replication persistence | tr -d '\r'; }
redis-cli -e replicaof "$1" "$2" || exit 1
end=$(($(date +%s) + $3))
until [ "$(info | grep -cxE 'master_link_status:up|aof_rewrite_(in_progress|scheduled):0')" = 3 ]; do
  if [ "$(date +%s)" -ge "$end" ]; then
    echo "not in sync with $1:$2 after $3 s: $(info | grep -E '^(master_link|master_sync|aof_rewrite_[is])' | tr '\n' ' ')" >&2
    exit 1
  fi
  sleep 1
done
