#!/bin/sh
# A power-off command that interrupts its runbook, and ends once the power-on has run or is waiting for its lock.
cd "${0%/*}" || exit
kill -INT "$(echo "$HOLDFAST_RUN" | grep -oP '"pid": \K\d+')"
timeout 60 sh -c 'until [ -e log ] || grep -q -- "-> FLOCK.*READ" /proc/locks; do sleep 0.1; done'
echo off >> log
