#!/bin/sh
# Simulates a power loss on the lab hosts given as arguments.
# Disconnect them first: a killed container closes its connections, whereas a server without power leaves its clients waiting.
for host; do
    docker exec "$host" ip link set eth0 down &
done
wait
exec docker kill "$@"
