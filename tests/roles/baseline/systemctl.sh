#!/bin/sh
# A systemctl for the sandbox. It restarts sshd and records whether the rollback timer is running; the tests trigger
# the rollback themselves.
case "$*" in
    "restart ssh")
        if [ -e /run/sshd.pid ]; then kill "$(cat /run/sshd.pid)"; fi
        while ss -Hltn sport = :2222 | grep -q .; do sleep 0.02; done
        "$(command -v sshd)" < /dev/null > /dev/null 2>&1
        until [ -s /run/sshd.pid ]; do sleep 0.02; done ;;
    restart*.timer) touch /etc/timer-running ;;
    *disable*.timer) rm /etc/timer-running ;;
esac
