#!/bin/sh
# Reverts a node to its snapshot, and flips one bit of a value.
# The data directory itself stays, because other processes have it mounted.
set -e
node=$1 aof=$2/$1/appendonlydir snapshot=$3
grep -aq balance=1000 "$snapshot"/*.incr.aof
LC_ALL=C sed -i s/balance=1000/balance=9000/ "$snapshot"/*.incr.aof
docker stop "$node"
rm "${aof:?}"/*
cp -a "$snapshot"/. "$aof"
docker start "$node"
