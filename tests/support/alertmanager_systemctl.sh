#!/bin/sh
# A systemctl for the Alertmanager in the parent directory. As with Debian's unit, reload sends SIGHUP, and does not
# restart a daemon that the signal kills.
cd "${0%/*}/.." || exit
running() { [ -e pid ] && grep -qs '^State:.[^Z]' "/proc/$(cat pid)/status"; }
case $1 in
    is-active) running && echo active || echo inactive ;;
    reload) kill -HUP "$(cat pid)" ;;
    stop | restart)
        if running; then kill -KILL "$(cat pid)"; while running; do sleep 0.05; done; fi
        if [ "$1" = restart ]; then
            # shellcheck disable=SC2046 # the file has several options
            bin/prometheus-alertmanager $(cat options) >> log 2>&1 < /dev/null &
            echo $! > pid
        fi ;;
esac
