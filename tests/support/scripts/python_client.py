"""Stands in for `python`, and passes its invocation to the python_server.py whose socket is beside it.

It imports as little as possible, to start quickly.
"""

import _socket
import os
import sys

place, arguments = os.path.dirname(os.path.realpath(__file__)), sys.argv[1:]
# Options go to the real Python. So does -m if the server has only the part of Ansible that modules see.
if arguments and arguments[0].startswith("-") and (arguments[0] != "-m" or os.path.exists(f"{place}/packages")):
    os.execv(sys.executable, [sys.executable, *arguments])
server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
server.connect(f"{place}/socket")
files = b"".join(number.to_bytes(4, sys.byteorder) for number in (0, 1, 2))
server.sendmsg([b" "], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, files)])
variables = [name + b"=" + value for name, value in os.environb.items()]
server.sendall(b"\0".join([os.getcwdb(), b"%d" % len(arguments), *map(os.fsencode, arguments), *variables]))
server.shutdown(_socket.SHUT_WR)
server.recv(8)  # the pid
code = int(server.recv(16))
sys.exit(code if code >= 0 else 128 - code)
