#!/bin/sh
# Starts systemd. On cgroup v2 it first prepares the host's own cgroup tree, which Docker mounts read-only.
set -eu
root=/sys/fs/cgroup
if [ -e $root/cgroup.controllers ] && [ ! -w $root ]; then
    mount -o remount,bind,rw $root
    mkdir -p $root/init.scope
    # A cgroup with processes cannot delegate controllers, and until it does, `docker exec` may add a process at any time.
    for _ in 1 2 3 4 5; do
        xargs -rn1 < $root/cgroup.procs > $root/init.scope/cgroup.procs || true  # some have exited
        if sed 's/\</+/g' $root/cgroup.controllers > $root/cgroup.subtree_control; then break; fi
    done
fi
exec /sbin/init
