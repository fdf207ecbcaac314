#!/bin/sh
# Simulates a full disk by mounting a full tmpfs on /etc/holdfast. All lab hosts share the real disk.
set -e
mount -t tmpfs -o size=8m full /mnt
cp -a /etc/holdfast/. /mnt
cat /dev/zero > /mnt/filler || true
mount --bind /mnt /etc/holdfast
