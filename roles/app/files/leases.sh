#!/bin/sh
# leases.sh IMAGE witness|none NODE...: fails, with the reason, if the image takes no leases while automatic failover may be armed.
[ "$(docker image inspect --format '{{index .Config.Labels "io.holdfast.leases"}}' "$1" 2> /dev/null)" = 1 ] && exit 0
witness=$2
shift 2
for node; do
  if ! fields=$(docker exec "$node" redis-cli -e --raw hmget holdfast:guard failover incarnation 2> /dev/null); then
    [ "$witness" = none ] && continue
    echo "$node is down, so it cannot show that this is off"
    exit 1
  fi
  case $(echo "$fields" | head -n 1) in
    "on "*" $(echo "$fields" | tail -n 1)")
      echo "$node shows that this is armed"
      exit 1
      ;;
  esac
done
