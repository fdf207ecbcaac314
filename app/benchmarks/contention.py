"""Clients increment one counter with ``holdfast_client``'s ``update()``, while one more client only reads it.

Only ``get`` and ``put`` are replaced, so both systems get the same retry loop, and no retry hides a 5xx.
"""

from __future__ import annotations

import base64
import http.client
import json
import math
import ssl
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from load import TIMEOUT_SEC, BenchmarkError, Result

sys.path.append(str(Path(__file__).resolve().parents[2] / "client/src"))
from holdfast_client import Client, ConditionFailed, Entry

READ_PAUSE_SEC, ERROR_PAUSE_SEC = 0.02, 0.1


class _ServerError(Exception):
    pass


class _TimeUp(Exception):
    pass


class HoldfastCounter(Client):
    """A counter client on a single connection. After the monotonic time ``until``, ``get`` raises _TimeUp."""

    def __init__(self, port: int, ca_file: Path, token: str) -> None:
        super().__init__([f"https://127.0.0.1:{port}"], token, ca_file=str(ca_file))
        context = ssl.create_default_context(cafile=ca_file)
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=TIMEOUT_SEC, context=context)
        self.connection.connect()
        self.statuses, self.until, self._bearer = Counter[int](), math.inf, {"Authorization": f"Bearer {token}"}

    def get(self, key: str, **_options: Any) -> Entry | None:
        if time.monotonic() > self.until:
            raise _TimeUp
        return self._fetch(key)

    def put(self, key: str, value: Any, *, if_version: str | None = None, **_options: Any) -> str:
        if not self._swap(key, value, if_version):
            raise ConditionFailed("another client was first")
        return ""

    def _fetch(self, key: str) -> Entry | None:
        response, body = self._exchange("GET", f"/v1/kv/{key}", None, self._bearer)
        return Entry(key, body, response.headers["ETag"]) if response.status == 200 else None

    def _swap(self, key: str, value: str, version: str | None) -> bool:
        condition = {"If-Match": version} if version else {"If-None-Match": "*"}
        return self._exchange("PUT", f"/v1/kv/{key}", value, self._bearer | condition)[0].status == 200

    def _exchange(
        self, method: str, path: str, body: str | None, headers: dict[str, str]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        content = response.read()
        self.statuses[response.status] += 1
        if response.status >= 500:
            raise _ServerError(f"{response.status} {content!r}")
        if response.status not in (200, 404, 412):
            raise BenchmarkError(f"a request failed: {response.status} {content!r}")
        return response, content


class EtcdCounter(HoldfastCounter):
    def _fetch(self, key: str) -> Entry | None:
        rows = json.loads(self._exchange("POST", f"/read/{key}", json.dumps({"key": as_base64(key)}), {})[1]).get("kvs")
        return Entry(key, base64.b64decode(rows[0]["value"]), rows[0]["mod_revision"]) if rows else None

    def _swap(self, key: str, value: str, version: str | None) -> bool:
        return b'"succeeded":true' in self._exchange("POST", f"/v1/kv/{key}", etcd_swap(key, value, version), {})[1]


def as_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def etcd_swap(key: str, value: str, revision: str | None) -> str:
    """Build an etcd transaction that writes only if the key is at ``revision`` (None: only if it is absent)."""
    compare = {"key": as_base64(key), "target": "MOD", "mod_revision": revision or "0"}
    put = {"key": as_base64(key), "value": as_base64(value)}
    return json.dumps({"compare": [compare], "success": [{"request_put": put}]})


@dataclass(frozen=True)
class Contention:
    """The result of a contention run. ``rate``: updates a second. ``failed``: the share of requests that got a 5xx."""

    updates: int
    rate: float
    failed: float
    reads: Result


def contend(reader: HoldfastCounter, writers: list[HoldfastCounter], key: str, seconds: float) -> Contention:
    """Have ``writers`` increment one counter for ``seconds`` while ``reader`` reads it.

    ``key`` must be new. Closes the clients. Raises BenchmarkError if an update was lost or applied twice.
    """
    until, finished, latencies = time.monotonic() + seconds, list[float](), []

    def increment(client: HoldfastCounter) -> None:
        client.until = until
        with suppress(_TimeUp):
            while True:
                try:
                    client.update(key, lambda old: str(int(old or 0) + 1))
                    finished.append(time.monotonic())
                except (_ServerError, ConditionFailed):
                    time.sleep(ERROR_PAUSE_SEC)

    try:
        with ExitStack() as connections, ThreadPoolExecutor(len(writers)) as pool:
            for client in (reader, *writers):
                connections.enter_context(closing(client.connection))
            running = pool.map(increment, writers)
            while (start := time.monotonic()) < until or not latencies:
                with suppress(_ServerError):
                    reader.get(key)
                latencies.append(time.monotonic() - start)
                time.sleep(READ_PAUSE_SEC)
            list(running)
            count = int(entry.value) if (entry := reader.get(key)) else 0
    except (OSError, http.client.HTTPException, _ServerError) as error:
        raise BenchmarkError(f"{key}: {error!r}") from error
    statuses = sum((client.statuses for client in writers), reader.statuses)
    failed = sum(number for status, number in statuses.items() if status >= 500)
    if not len(finished) <= count <= len(finished) + failed:
        raise BenchmarkError(f"{len(finished)} updates were acknowledged, but the counter is at {count}")
    rate = sum(moment <= until for moment in finished) / seconds
    return Contention(len(finished), rate, failed / statuses.total(), Result(latencies, seconds))
