#!/bin/sh
# Corrupts a command in the middle of db_g2's AOF. Damage at the end would look like truncation after a power loss.
set -e
data=${1:?}
docker stop db_g2
log=$(printf '%s\n' "$data/db_g2/appendonlydir/"*.incr.aof | tail -n 1)
printf X | dd of="$log" bs=1 conv=notrunc seek="$(grep -abo '^[*]' "$log" | cut -d: -f1 | tail -n 20 | head -n 1)"
docker start db_g2
