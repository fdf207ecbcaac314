"""Prints the state of each of HAProxy's servers. It runs on the host, because the container has no tool for that."""

import json
import socket
import subprocess

pid = subprocess.run(
    ["docker", "inspect", "-f", "{{.State.Pid}}", "edge"], capture_output=True, text=True
).stdout.strip()
link = socket.socket(socket.AF_UNIX)
link.connect(f"/proc/{pid}/root/run/haproxy/admin.sock")
link.sendall(b"show stat\n")
text = b"".join(iter(lambda: link.recv(65536), b"")).decode()
rows = [line.split(",") for line in text.splitlines() if "," in line]
print(json.dumps({f"{r[0]}/{r[1]}": r[17] for r in rows}))
