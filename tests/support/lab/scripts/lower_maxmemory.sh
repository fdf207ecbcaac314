#!/bin/sh
# Sets db_g2's maxmemory just below its current usage.
used=$(docker exec db_g2 redis-cli --raw info memory | tr -d '\r' | sed -n 's/^used_memory://p')
docker exec db_g2 redis-cli -e config set maxmemory $((used - 65536))
