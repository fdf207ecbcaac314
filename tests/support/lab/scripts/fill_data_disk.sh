#!/bin/sh
# Moves db_g2's data to a small tmpfs, and fills that with a directory that looks like a restore's leftover.
set -e
data=${1:?}
docker stop db_g2
mv "$data" "$data.away"
mkdir "$data"
mount -t tmpfs -o size=$(($(du -sm "$data.away" | cut -f1) + 64))m tmpfs "$data"
cp -a "$data.away/." "$data"
kept=$data/db_g2.before-20260101T000000Z-restore_node/appendonlydir
mkdir -p "$kept"
docker start db_g2
dd if=/dev/zero of="$kept/appendonly.aof.1.incr.aof" bs=64k || true
