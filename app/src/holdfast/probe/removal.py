"""`holdfast probe remove-keys`: deletes the keys of finished runs as an ordinary client.

It uses only /read and /write, which every release serves in both modes and on both data formats.
"""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

from . import removal_files
from .client import Client, NoResponse, Refused, Url
from .options import MODES, Access, Target
from .records import NO_ANSWER, NOT_FOUND, OK, REFUSED_CONNECTION
from .responses import outcome, parse
from .written_keys import RunKeys

#: Connections per mode. A short run gets fewer, because a TLS handshake costs more than a delete.
PARALLEL, KEYS_PER_CONNECTION = 16, 8
#: Attempts for one request at each target, and the pause between them.
ATTEMPTS, PAUSE_SEC = 3, 0.1
#: With an empty token, an AP write does not create a cookie session.
HEADERS = {"X-Session-Token": ""}


@dataclass(slots=True)
class Removal:
    """The numbers of keys removed and known to be left. Without ``problems``, the removal is complete."""

    removed: int = 0
    left: int = 0
    problems: list[str] = field(default_factory=list)


class Remover:
    """Deletes keys for at most ``seconds``. It gives up on a mode as soon as none of its targets accepts deletes."""

    def __init__(self, targets: tuple[Target, ...], access: Access, seconds: float) -> None:
        self._timeout, self._deadline = access.timeout_sec, time.monotonic() + seconds
        self._clients: dict[str, deque[Client]] = {mode: deque() for mode in MODES}
        for target in targets:
            self._clients[target.mode].append(Client(Url.parse(target.url), access.token, access.tls, access.lookup()))
        self._last_failure = {mode: "time limit" if self._clients[mode] else "no --target" for mode in MODES}
        self._given_up: set[str] = set()
        self._result = Removal()

    async def run(self, files: Iterable[Path]) -> Removal:
        """Remove the keys of each file from ``removal_files.sources``. A later call continues where this one ends."""
        clients = [client for mode in MODES for client in self._clients[mode]]
        seen: set[str] = set()
        try:
            for file in files:
                if time.monotonic() >= self._deadline or self._given_up == set(MODES):
                    self._result.problems.append(f"stopped before {file}")
                    break
                try:
                    keys = removal_files.load(file)
                    if keys is None or keys.run in seen:
                        continue
                    if not seen:  # resolve no names unless there is something to remove
                        for client in clients:
                            client.start()
                    seen.add(keys.run)
                    await self._remove(file.parent, keys)
                except removal_files.Unusable as problem:
                    self._result.problems.append(str(problem))
        finally:
            for client in clients:
                client.close()
        self._result.problems += [f"{mode.upper()}: {self._last_failure[mode]}" for mode in sorted(self._given_up)]
        return self._result

    async def _remove(self, directory: Path, keys: RunKeys) -> None:
        removal_files.save(directory, keys)
        if keys.sentinel and await self._request("cp", "GET", keys.key(keys.sentinel)) == NOT_FOUND:
            keys.names, keys.sentinel = {}, None
        await asyncio.gather(*(self._delete_all(mode, keys) for mode in keys.names))
        if keys.sentinel and not any(keys.names.values()):
            keys.names, keys.sentinel = {"cp": [keys.sentinel]}, None
            await self._delete_all("cp", keys)
        self._result.left += keys.count
        removal_files.save(directory, keys)

    async def _delete_all(self, mode: str, keys: RunKeys) -> None:
        """Delete a mode's keys, and take them off ``keys``. A worker that fails stops, which reduces the load."""
        names = keys.names[mode]

        async def work() -> None:
            while names:
                name = names.pop()
                if await self._request(mode, "DELETE", keys.key(name)) != OK:
                    names.append(name)
                    return
                self._result.removed += 1

        await asyncio.gather(*(work() for _ in range(min(PARALLEL, len(names) // KEYS_PER_CONNECTION + 1))))
        if names:
            self._given_up.add(mode)

    async def _request(self, mode: str, method: str, key: str) -> str | None:
        """Return OK, NOT_FOUND for a read of a missing key, or None if no target served the request."""
        if mode in self._given_up:
            return None
        clients = self._clients[mode]
        path = f"/{'read' if method == 'GET' else 'write'}/{quote(key, safe=':')}"
        until = time.monotonic() + self._timeout * len(clients)
        for _ in range(ATTEMPTS * len(clients)):
            client, timeout = clients[0], min(self._timeout, self._deadline - time.monotonic())
            if timeout <= 0:
                self._last_failure[mode] = "time limit"
                break
            result = await _send(client, method, path, timeout)
            if result == OK or (method, result) == ("GET", NOT_FOUND):
                return result
            self._last_failure[mode] = result
            if clients[0] is client:  # unless another worker has already moved on to the next target
                clients.rotate(-1)
            if time.monotonic() >= until:
                break
            await asyncio.sleep(PAUSE_SEC)
        return None


async def _send(client: Client, method: str, path: str, timeout: float) -> str:
    try:
        response = await client.request(method, path, HEADERS, b"", timeout)
    except (Refused, NoResponse) as failure:
        return f"{REFUSED_CONNECTION if isinstance(failure, Refused) else NO_ANSWER} ({failure})"
    return outcome(response.status, parse(response.body))
