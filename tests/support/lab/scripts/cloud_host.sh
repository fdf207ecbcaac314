#!/bin/sh
# Leaves a host with only its private address, behind its router.
set -ex
gateway=$1 private=$2
ip address flush dev eth0
ip link set eth0 down
ip address add "$private/32" dev cloud0
ip link set cloud0 up
ip route add "$gateway" dev cloud0
ip route replace default via "$gateway"
