#!/bin/sh
# Asks for a password the way sudo does for Ansible, and runs the command as the same user.
while [ "$1" != /bin/sh ]; do [ "$1" = -p ] && prompt=$2; shift; done
[ -n "$prompt" ] || exit 1
printf %s "$prompt" >&2; IFS= read -r given
[ "$given" = " pass {{ word " ] && exec "$@"
