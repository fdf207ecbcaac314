#!/bin/sh
# A restic wrapper that dates snapshots by the fake clock. Link it into the test's directory.
place=${0%/*}
case " $* " in *" backup "*) set -- "$@" --time "$(cat "$place/now")" ;; esac
exec "$place/holdfast-restic" "$place/access" "$@"
