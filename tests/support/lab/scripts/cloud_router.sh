#!/bin/sh
# Links a router to the network namespace of a host's process, and takes over the host's public address.
set -ex
gateway=$1 private=$2 public=$3 link=$4 pid=$5
ip link add "$link" type veth peer name cloud0 netns "$pid"
ip address add "$gateway/32" dev "$link"
ip link set "$link" up
ip route add "$private" dev "$link"
ip address add "$public/32" dev eth0
echo 1 > /proc/sys/net/ipv4/ip_forward
