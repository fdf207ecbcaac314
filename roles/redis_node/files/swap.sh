#!/bin/sh
# Runs in a promoted node's container ($3:$4). Makes the old primary ($1:$2) its replica if that has written nothing since the promotion,
# then ends the write pause from promote.sh.
info() { timeout 2 redis-cli "$@" --raw info replication | tr -d '\r'; }
begins=$(info | sed -n 's/^second_repl_offset://p')
if info -h "$1" -p "$2" | grep -qx "master_repl_offset:$((begins - 1))"; then
  timeout 2 redis-cli -e -h "$1" -p "$2" replicaof "$3" "$4" > /dev/null && echo follows
fi
timeout 2 redis-cli -h "$1" -p "$2" client unpause > /dev/null || true
