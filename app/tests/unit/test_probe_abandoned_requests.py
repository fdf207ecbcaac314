"""A request that the probe has given up on must not be delivered later."""

import asyncio
import socket

import pytest

from holdfast.probe.client import Client, NoResponse, Url


def test_a_timeout_resets_the_connection():
    async def write(port):
        client = Client(Url.parse(f"http://127.0.0.1:{port}"), "token", None)
        client.start()
        with pytest.raises(NoResponse):
            await client.write("key", "value", None, 1)
        client.close()

    with socket.create_server(("127.0.0.1", 0)) as server:
        asyncio.run(write(server.getsockname()[1]))
        with server.accept()[0] as connection, pytest.raises(ConnectionResetError):
            list(iter(lambda: connection.recv(4096), b""))
