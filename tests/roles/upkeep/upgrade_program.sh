#!/bin/sh
# upgrade_program.sh host|container FILE CHECK...: starts FILE, and runs CHECK before and after replacing it.
# It mounts over the directory of FILE, so it needs its own namespaces.
set -eu
where=$1 file=$2
shift 2
mount -t tmpfs tmpfs "$(dirname "$file")"
cp /bin/sh "$file"
mkfifo started
isolate=
if [ "$where" = container ]; then isolate='unshare --pid --fork'; fi
$isolate "$file" -c 'echo > started; sleep 60; true' &
read -r _ < started
"$@"
cp /bin/sh "$file.dpkg-new" && mv "$file.dpkg-new" "$file"
"$@"
