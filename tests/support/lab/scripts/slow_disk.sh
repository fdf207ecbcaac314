#!/bin/sh
# Limits db_g2's container to the given write IOPS; 0 removes the limit.
set -e
disk=$(stat -c %Hd:%Ld /var/lib/docker)
if [ -e "/sys/dev/block/$disk/partition" ]; then disk=$(cat "/sys/dev/block/$disk/../dev"); fi
iops=$1 groups=/proc/$(docker inspect --format '{{.State.Pid}}' db_g2)/cgroup
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    [ "$iops" != 0 ] || iops=max
    echo "$disk wiops=$iops" > "/sys/fs/cgroup$(sed -n 's/^0:://p' "$groups")/io.max"
else
    echo "$disk $iops" > "/sys/fs/cgroup/blkio$(sed -n 's/^[0-9]*:blkio://p' "$groups")/blkio.throttle.write_iops_device"
fi
