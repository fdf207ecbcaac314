"""Sends a DHCPv6-style solicitation and prints the reply."""

import socket

link = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
link.bind(("::", 546))
link.settimeout(60)
link.sendto(b"SOLICIT", ("ff02::1:2", 547, 0, socket.if_nametoindex("up0")))
print(link.recv(99).decode(), flush=True)
