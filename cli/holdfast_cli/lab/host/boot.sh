#!/bin/sh
# Starts systemd. On cgroup v2 it first prepares the host's own cgroup tree, which Docker mounts read-only.
set -eu
root=/sys/fs/cgroup
if [ -e $root/cgroup.controllers ] && [ ! -w $root ]; then
    mount -o remount,bind,rw $root
    mkdir -p $root/init.scope
    # Move all processes out of the root cgroup, which cannot delegate controllers while it has any. Retry, because `docker exec` may add one meanwhile.
    for _ in 1 2 3 4 5; do
        xargs -rn1 < $root/cgroup.procs > $root/init.scope/cgroup.procs || true  # some processes have already exited
        if sed 's/\</+/g' $root/cgroup.controllers > $root/cgroup.subtree_control; then break; fi
    done
fi
exec /sbin/init
