"""A client's deadline moves only while its transfer makes progress."""

import socket
from contextlib import closing

import pytest

from holdfast.server.connection import PROGRESS_BYTES, Connection


@pytest.mark.parametrize("direction", ["upload", "download"])
@pytest.mark.parametrize(("size", "renewed"), [(100, False), (PROGRESS_BYTES + 1, True)])
def test_progress_renews_the_deadline_but_a_trickle_does_not(direction, size, renewed):
    client, server = socket.socketpair()
    with client, closing(Connection(server.detach(), 30)) as connection:
        connection.until = 0
        if direction == "download":
            connection.sendall(bytes(size))
        else:
            client.sendall(bytes(size))
            while size:
                size -= len(connection.recv(size))
        assert connection.until == (connection.progressed + 30 if renewed else 0)
