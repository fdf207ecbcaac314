#!/bin/sh
# An htpasswd that always writes the bcrypt hash of test_monitor_role.py's PASSWORD.
# shellcheck disable=SC2016
hash='$2b$04$bvjXOIC9GomfGb.nXGjCFe4hS2Lm047ZpU2uZpwFqml5S7O9jSkzq'
case $4 in *:*) echo "htpasswd: username contains illegal character ':'" >&2; exit 6;; esac
if [ "$1" = -v ]; then grep -q "^$4:" "$3"; else echo "$4:$hash" >> "$3"; fi
