#!/bin/sh
# Logs db_g1's guard state to /run/looked for as long as /run/looking exists.
while test -e /run/looking; do
    state=$(docker exec db_g1 redis-cli --raw hget holdfast:guard state 2> /dev/null || echo away)
    echo "$state"
    sleep 0.2
done > /run/looked
