"""Replies from its unicast address like a DHCPv6 server, and sends a multicast listener (MLD) query like a router."""

import socket
import struct

link = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
link.bind(("::", 547))
index = socket.if_nametoindex("up0")
link.setsockopt(
    socket.IPPROTO_IPV6,
    socket.IPV6_JOIN_GROUP,
    socket.inet_pton(socket.AF_INET6, "ff02::1:2") + struct.pack("@I", index),
)
print("listens", flush=True)
_, client = link.recvfrom(99)
query = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
query.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 1)
query.sendto(struct.pack("!BBHHH16s", 130, 0, 0, 1000, 0, bytes(16)), ("ff02::1", 0, 0, index))
link.sendto(b"ADVERTISE", client)
