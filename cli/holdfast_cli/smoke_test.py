"""The smoke test: one key written and read through every zone's edge, in both modes, over verified TLS."""

import concurrent.futures
import http.client
import json
import secrets
import socket
import ssl
import time
import urllib.parse
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from holdfast_ops.errors import Problem

PORTS = {"cp": 5001, "ap": 5002}
SETTLE_SECONDS = 20.0
#: The health states of an edge whose region is not active.
CLOSED = {"standby", "fenced", "unconfirmed", "two_regions", "no_lease", "no answer"}


@dataclass(frozen=True)
class Edge:
    """A zone's edge.

    `name` is its host name. Sending it as the TLS server name makes the edge present its certificate from the private
    CA.
    """

    zone: str
    region: str
    address: str
    name: str = ""
    ports: dict[str, int] = field(default_factory=PORTS.copy, hash=False)

    def url(self, mode: str) -> str:
        return f"https://{self.address}:{self.ports[mode]}"


@dataclass(frozen=True)
class Client:
    """Client settings: the trusted CA, token files by role, and the fix to suggest if requests fail."""

    ca_file: Path
    token_files: dict[str, Path]
    fix: str = ""


def states(edges: Sequence[Edge], client: Client) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(lambda edge: health(edge, "cp", client), edges))


def active_region(edges: Sequence[Edge], default: str, client: Client) -> str:
    """The active region: one with a ready edge, else one with an edge that is not CLOSED, else `default`."""
    edge_states = states(edges, client)
    for wanted in ({"ready"}, set(edge_states) - CLOSED):
        for edge, state in zip(edges, edge_states, strict=True):
            if state in wanted:
                return edge.region
    return default


def ask(
    edge: Edge, mode: str, method: str, path: str, *, role: str = "write", body: str | None = None, client: Client
) -> tuple[int, dict[str, object]]:
    """Send one request, and return (status, JSON body). Raises OSError if there is no valid response."""
    context = ssl.create_default_context(cafile=str(client.ca_file))
    connection = http.client.HTTPConnection(edge.address, edge.ports[mode], timeout=5)
    headers = {"Authorization": f"Bearer {client.token_files[role].read_text().strip()}", "Content-Type": "text/plain"}
    try:
        connection.connect()
        connection.sock = context.wrap_socket(connection.sock, server_hostname=edge.name or edge.address)
        connection.request(method, path, body=body, headers=headers)
        response = connection.getresponse()
        return response.status, json.loads(response.read() or b"{}")
    except (http.client.HTTPException, json.JSONDecodeError) as error:
        raise OSError(f"{edge.url(mode)}: {error!r}") from error
    finally:
        connection.close()


def retry_until(
    deadline: float, edge: Edge, mode: str, method: str, path: str, want: str | None = None, **options: Any
) -> None:
    """Retry until the response is 200 and has the value `want`, if given. Raises Problem after the deadline."""
    last_result: object = "no response"
    while True:
        try:
            status, response = ask(edge, mode, method, path, **options)
            if status == 200 and (want is None or response.get("value") == want):
                return
            last_result = (status, response)
        except OSError as error:
            last_result = error
        if time.monotonic() > deadline:
            raise Problem(
                f"{method} {edge.url(mode)}{path} through zone {edge.zone} failed: {last_result}",
                options["client"].fix,
            )
        time.sleep(0.1)


def write_and_read(zones: Sequence[Edge], key: str, client: Client) -> str:
    deadline = time.monotonic() + SETTLE_SECONDS
    count = 0
    for mode in PORTS:
        for writer in zones:
            value = f"{writer.zone}-{secrets.token_hex(4)}"
            path = f"/write/{urllib.parse.quote(key, safe='')}"
            retry_until(deadline, writer, mode, "POST", path, body=value, client=client)
            for reader in zones:
                retry_until(
                    deadline,
                    reader,
                    mode,
                    "GET",
                    path.replace("/write/", "/read/"),
                    want=value,
                    role="read",
                    client=client,
                )
                count += 1
    return f"{count} reads ok"


def any_reachable(edges: Sequence[Edge]) -> bool:
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        return any(pool.map(reachable, edges))


def reachable(edge: Edge) -> bool:
    """Whether packets reach the edge's host.

    Behind a firewall or in a private network, no response does not mean that it is down.
    """
    try:
        socket.create_connection((edge.address, edge.ports["cp"]), timeout=3).close()
    except ConnectionRefusedError:
        return True
    except OSError:
        return False
    return True


def health(edge: Edge, mode: str, client: Client) -> str:
    """The edge's health: `ready`, the reason why it is not ready, or `no answer`."""
    try:
        status, response = ask(edge, mode, "GET", "/health", role="read", client=client)
    except OSError:
        return "no answer"
    error = response.get("error")
    return (
        "ready"
        if status == 200
        else str(response.get("reason") or (error.get("code", status) if isinstance(error, dict) else status))
    )
