#!/bin/bash
# A systemctl for the monitor's daemons, inside the sandbox. It logs starts and reloads to /run/calls.
cd /run || exit
verb=$1 unit=$2
running() { [ -e "$unit.pid" ] && grep -qs '^State:.[^Z]' "/proc/$(cat "$unit.pid")/status"; }
stop() { if running; then kill -KILL "$(cat "$unit.pid")"; while running; do sleep 0.05; done; fi; }
start() {
  # shellcheck source=/dev/null
  . "/etc/default/$unit"
  case $unit in prometheus) ARGS+=" --storage.tsdb.path=/run/tsdb";; *alertmanager) ARGS+=" --storage.path=/run/alertmanager";; esac
  # shellcheck disable=SC2086 # several options
  "$unit" $ARGS >> "$unit.log" 2>&1 < /dev/null & echo $! > "$unit.pid"
}
case $verb in
  show) echo LoadState=loaded; running && echo ActiveState=active || echo ActiveState=inactive;;
  is-enabled) echo enabled;;
  is-active) running && echo active || echo inactive;;
  reload) echo "$*" >> calls; kill -HUP "$(cat "$unit.pid")";;
  start|restart) echo "$*" >> calls; stop; start;;
  stop) stop;;
esac
