"""Connects from each source to a closed port, and prints which attempts got through. The last one must get through."""

import json
import os
import select
import socket
import sys

os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])  # keeps the packets in order
links = []
for address, port, target in json.loads(sys.argv[1]):
    links.append(link := socket.socket())
    link.bind((address, port))
    link.setblocking(False)
    link.connect_ex(("192.0.2.1", target))
select.select([], [link], [], 30)
print(*("yes" if select.select([], [link], [], 0)[1] else "no" for link in links))
