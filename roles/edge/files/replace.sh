#!/bin/bash
# Replaces the zone's edge by what its Compose file says now, and refuses no connection meanwhile: the old edge must let go of its ports before the new
# one can have them, so a stand-in of the new kind takes what arrives in between. If that one does not get healthy, the old edge is left alone.
# The running edge is compared with the file, so a run that failed or was killed after it had written the file is made up for.
#   replace.sh ADDRESS[,ADDRESS...] CP_PORT AP_PORT
set -euo pipefail
cd /opt/holdfast
stand_in=edge_stand_in

remove_stand_in() {
    nft delete table ip holdfast_edge 2> /dev/null || true  # there is none
    docker stop --time 35 "$stand_in" > /dev/null 2>&1 || true  # it ends what it has begun; there is none
    docker rm --force "$stand_in" > /dev/null 2>&1 || true
}

give_up() {
    echo "$1 The old edge is still running. Fix the edge's variables and rerun the command." >&2
    exit 1
}

made_from=$(docker ps --filter name='^edge$' --format '{{.Label "com.docker.compose.config-hash"}}')
[ -n "$made_from" ] || exit 0  # none runs, so nobody is refused
remove_stand_in  # of a run that was killed
wanted=$(docker compose config --hash edge)
[ "$wanted" != "edge $made_from" ] || exit 0
trap remove_stand_in EXIT

# Ports on the loopback address: Docker then lets connections to them through to the container.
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
# New connections only, and before Docker's own translation (priority -100).
nft --file - << RULES
table ip holdfast_edge {
    chain arriving {
        type nat hook prerouting priority -101;
        $published tcp dport $2 dnat to $address:5001
        $published tcp dport $3 dnat to $address:5002
    }
}
RULES
sleep 1  # what has arrived at the old edge is taken before it closes its ports
docker compose up --detach --no-deps --wait edge
echo "The edge is replaced."
