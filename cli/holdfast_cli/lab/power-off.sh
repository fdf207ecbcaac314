#!/bin/sh
# Cuts the power of the lab's hosts that are named as arguments.
# The network goes first: a killed container closes its connections, whereas a server without power leaves its clients waiting.
for host; do
    docker exec "$host" ip link set eth0 down &
done
wait
exec docker kill "$@"
