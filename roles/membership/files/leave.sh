#!/bin/sh
# Stops this host's containers that are leaving the region. Both commands are safe to interrupt and repeat.
#   leave.sh stop PATTERN           gracefully stops the deployment's containers whose names match
#   leave.sh retire METRICS NODE... removes these nodes and renames their data; after the last node, removes all other containers
set -eu
command -v docker > /dev/null || exit 0

containers() {
  docker ps --all --quiet --filter label=com.docker.compose.project=holdfast --filter "name=$1"
}

stop() {
  found=$(containers "$1")
  echo "$found" | xargs --no-run-if-empty docker stop
}

remove() {
  stop "$1"
  containers "$1" | xargs --no-run-if-empty docker rm
}

if [ "$1" = stop ]; then
  stop "$2"
  exit
fi

metrics=$2
shift 2
for node; do
  if systemctl is-enabled --quiet "holdfast-backup@$node.timer"; then
    systemctl stop "holdfast-backup@$node.timer" "holdfast-backup@$node.service"
    systemctl disable "holdfast-backup@$node.timer"
    systemctl reset-failed "holdfast-backup@$node.*"
  fi
  remove "^backup_$node\$"
  rm -f "$metrics/holdfast_backup_$node.prom"
  stop "^$node\$"
  # Rename the data directory, so that a node that later joins under this name starts empty.
  data=$(containers "^$node\$" | xargs --no-run-if-empty docker inspect --format '{{range .Mounts}}{{if eq .Destination "/data"}}{{.Source}}{{end}}{{end}}')
  if [ -d "$data" ]; then mv "$data" "$data.before-$(date -u +%Y%m%dT%H%M%SZ)-change_zones"; fi
  rm -rf "/etc/holdfast/redis/${node:?}"
  remove "^$node\$"
done

if [ -z "$(ls -A /etc/holdfast/redis)" ]; then
  remove .
  rm -f /opt/holdfast/*.yaml
fi
