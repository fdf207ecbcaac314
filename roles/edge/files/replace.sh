#!/bin/bash
# Recreates the zone's edge from its Compose file without refusing a connection. The old edge must release its ports before the new one can
# bind them, so a stand-in with the new configuration serves in between. If the stand-in does not become healthy, the old edge stays.
# The script compares the running container with the file, so it also completes a run that was interrupted after writing the file.
#   replace.sh ADDRESS[,ADDRESS...] CP_PORT AP_PORT
set -euo pipefail
cd /opt/holdfast
stand_in=edge_stand_in

remove_stand_in() {
    nft delete table ip holdfast_edge 2> /dev/null || true  # may not exist
    docker stop --time 35 "$stand_in" > /dev/null 2>&1 || true  # lets requests finish; may not exist
    docker rm --force "$stand_in" > /dev/null 2>&1 || true
}

give_up() {
    echo "$1 The old edge is still running. Fix the edge's variables and rerun the command." >&2
    exit 1
}

running_hash=$(docker ps --filter name='^edge$' --format '{{.Label "com.docker.compose.config-hash"}}')
[ -n "$running_hash" ] || exit 0  # no edge is running, so no stand-in is needed
remove_stand_in  # left by a killed run
wanted=$(docker compose config --hash edge)
[ "$wanted" != "edge $running_hash" ] || exit 0
trap remove_stand_in EXIT

# Docker forwards traffic only to published ports, so publish them on loopback.
docker compose run --detach --no-deps --name "$stand_in" --publish 127.0.0.1::5001 --publish 127.0.0.1::5002 edge > /dev/null ||
    give_up "Docker failed to start the new edge."
for _ in {1..60}; do
    read -r health address < <(docker inspect --format '{{.State.Health.Status}} {{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$stand_in")
    [ "$health" != healthy ] || break
    sleep 0.5
done
if [ "$health" != healthy ]; then
    docker logs --tail 5 "$stand_in" >&2
    give_up "The new edge failed its health check: $health."
fi

published="ip daddr { $1 }"
[ "$1" != 0.0.0.0 ] || published="fib daddr type local"
# Redirect new connections to the stand-in, ahead of Docker's DNAT (priority -100).
nft --file - << RULES
table ip holdfast_edge {
    chain arriving {
        type nat hook prerouting priority -101;
        $published tcp dport $2 dnat to $address:5001
        $published tcp dport $3 dnat to $address:5002
    }
}
RULES
sleep 1  # let the old edge accept its pending connections before it closes its ports
docker compose up --detach --no-deps --wait edge
echo "The edge is replaced."
