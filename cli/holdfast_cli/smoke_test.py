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
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .progress import Problem

PORTS = {"cp": 5001, "ap": 5002}
SETTLE_SECONDS = 20.0
#: What an edge of a region that is not the active one says of itself.
CLOSED = {"standby", "fenced", "unconfirmed", "two_regions", "no_lease", "no answer"}


@dataclass(frozen=True)
class Edge:
    """One zone's edge. ``name`` is the host's, under which it shows the private CA's certificate, whatever clients get."""

    zone: str
    region: str
    address: str
    name: str = ""

    def url(self, mode: str) -> str:
        return f"https://{self.address}:{PORTS[mode]}"


@dataclass(frozen=True)
class Client:
    """Whom it trusts, the tokens by which edges let it in, by role, and where to look when they do not answer it."""

    ca_file: Path
    token_files: dict[str, Path]
    cure: str = ""


def states(found: Sequence[Edge], client: Client) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(lambda edge: health(edge, "cp", client), found))


def active_among(found: Sequence[Edge], at_first: str, client: Client) -> str:
    """The region whose edges do not send clients away; the one that was active at first while no edge answers."""
    said = states(found, client)
    for wanted in ({"ready"}, set(said) - CLOSED):
        for edge, state in zip(found, said, strict=True):
            if state in wanted:
                return edge.region
    return at_first


def ask(
    edge: Edge, mode: str, method: str, path: str, *, role: str = "write", body: str | None = None, client: Client
) -> tuple[int, dict[str, object]]:
    """One request; returns (status, JSON). Raises OSError when no answer came."""
    context = ssl.create_default_context(cafile=str(client.ca_file))
    connection = http.client.HTTPConnection(edge.address, PORTS[mode], timeout=5)
    headers = {"Authorization": f"Bearer {client.token_files[role].read_text().strip()}", "Content-Type": "text/plain"}
    try:
        connection.connect()
        connection.sock = context.wrap_socket(connection.sock, server_hostname=edge.name or edge.address)
        connection.request(method, path, body=body, headers=headers)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read() or b"{}")
    except (http.client.HTTPException, json.JSONDecodeError) as error:
        raise OSError(f"{edge.url(mode)}: {error!r}") from error
    finally:
        connection.close()


def until(deadline: float, edge: Edge, mode: str, method: str, path: str, want: str | None = None, **options: Any) -> None:
    """Ask until the answer is a success (and, for a read, the wanted value); a Problem when the deadline passes first."""
    said: object = "no response"
    while True:
        try:
            status, answer = ask(edge, mode, method, path, **options)
            if status == 200 and (want is None or answer.get("value") == want):
                return
            said = (status, answer)
        except OSError as error:
            said = error
        if time.monotonic() > deadline:
            raise Problem(
                f"{method} {edge.url(mode)}{path} through zone {edge.zone} failed: {said}",
                options["client"].cure,
            )
        time.sleep(0.1)


def through(zones: Sequence[Edge], key: str, client: Client) -> str:
    deadline = time.monotonic() + SETTLE_SECONDS
    count = 0
    for mode in PORTS:
        for writer in zones:
            value = f"{writer.zone}-{secrets.token_hex(4)}"
            path = f"/write/{urllib.parse.quote(key, safe='')}"
            until(deadline, writer, mode, "POST", path, body=value, client=client)
            for reader in zones:
                until(deadline, reader, mode, "GET", path.replace("/write/", "/read/"), want=value, role="read", client=client)
                count += 1
    return f"{count} reads ok"


def any_seen_from_here(found: Sequence[Edge]) -> bool:
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        return any(pool.map(seen_from_here, found))


def seen_from_here(edge: Edge) -> bool:
    """False where a firewall, or a network of its own, stands between: then nothing follows from its silence."""
    try:
        socket.create_connection((edge.address, PORTS["cp"]), timeout=3).close()
    except ConnectionRefusedError:
        return True
    except OSError:
        return False
    return True


def health(edge: Edge, mode: str, client: Client) -> str:
    """`ready`, the reason why not, or `no answer`."""
    try:
        status, answer = ask(edge, mode, "GET", "/health", role="read", client=client)
    except OSError:
        return "no answer"
    error = answer.get("error")
    return "ready" if status == 200 else str(answer.get("reason") or (error.get("code", status) if isinstance(error, dict) else status))
