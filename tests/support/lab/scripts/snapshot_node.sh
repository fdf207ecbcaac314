#!/bin/sh
# Copies a node's AOF, as a disk snapshot would.
set -e
node=$1 aof=$2/$1/appendonlydir snapshot=$3
rm -rf "$snapshot"
docker stop "$node"
cp -a "$aof" "$snapshot"
docker start "$node"
