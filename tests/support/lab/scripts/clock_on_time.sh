#!/bin/sh
# Undoes clock_ahead.sh.
set -e
docker stop db_g2
top=$(docker inspect --format '{{.GraphDriver.Data.UpperDir}}' db_g2)
rm "$top/etc/ld.so.preload" "$top/clock.so"
docker start db_g2
