#!/bin/sh
# zone_power.sh on|off HOST: starts or stops a zone's node and HAProxy. Their files are beside this script.
cd "$(dirname "$0")" || exit
case $1 in
off) kill -STOP "$(cat "$2.node")"; kill -KILL "$(cat "$2.pid")"; rm "$2.pid" ;;
on) kill -CONT "$(cat "$2.node")"; [ -e "$2.pid" ] || haproxy -D -f "$2.cfg" -p "$2.pid" ;;
esac
