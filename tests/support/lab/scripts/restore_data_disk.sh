#!/bin/sh
# Undoes fill_data_disk.sh.
set -e
data=${1:?}
docker stop db_g2
rm -rf "$data/db_g2.before-20260101T000000Z-restore_node"
rm -rf "$data.away"
cp -a "$data" "$data.away"
umount "$data"
rmdir "$data"
mv "$data.away" "$data"
docker start db_g2
