#!/bin/sh
# A sudo that requires a password but does not switch users. Supports -n, -S and the options that Ansible passes.
case $1 in
    -n) exit 1 ;;
    -S) read -r given; [ "$given" = "right one" ] && exit; echo "sudo: 1 incorrect password attempt" >&2; exit 1 ;;
esac
while [ "$1" != -- ]; do [ "$1" = -p ] && prompt=$2; shift; done
shift
printf %s "$prompt" > /dev/tty; read -r given < /dev/tty
[ "$given" = "right one" ] && exec "$@"
