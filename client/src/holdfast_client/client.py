"""The operations of /v1/kv."""

import base64
import contextlib
import copy
import os
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Self
from urllib.parse import quote, urlencode

from .errors import ConditionFailed, OutcomeUnknown, Refused
from .lock import Lock
from .transport import DEFAULT_TIMEOUT_SECONDS, Transport, backoff

SESSION_HEADER = "X-Session-Token"


@dataclass(frozen=True)
class Entry:
    """`expires` is in Unix milliseconds. `stale` and `read_your_writes` are what an AP read reports."""

    key: str
    value: bytes
    version: str
    expires: int | None = None
    stale: bool = False
    read_your_writes: bool | None = None


class Client:
    """A thread-safe client for one mode: give it CP's addresses (port 5001) or AP's (port 5002).

    `edges` may include the standby region's. `timeout` is how many seconds a request is retried for.
    """

    def __init__(
        self,
        edges: str | Sequence[str],
        token: str,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = DEFAULT_TIMEOUT_SECONDS,
    ) -> None:
        urls = edges.replace(",", " ").split() if isinstance(edges, str) else edges
        self._transport = Transport(list(dict.fromkeys(urls)), token, ca_file, timeout)
        #: Empty outside a session, which tells the service not to create a cookie session.
        self.session_token = ""
        self._session_lock: threading.Lock | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the idle connections."""
        self._transport.close()

    def session(self, token: str = "") -> Self:
        """A client on the same connections that reads its own AP writes. `token` continues another one's `session_token`."""
        session = copy.copy(self)
        session.session_token, session._session_lock = token, threading.Lock()
        return session

    def get(self, key: str) -> Entry | None:
        """None if the key is absent or has expired."""
        response = self._transport.request("GET", _path(key), None, {SESSION_HEADER: self.session_token}, repeatable=True)
        if response.status == 404:
            return None
        headers = response.headers
        if "ETag" not in headers:
            raise Refused("the response has no ETag: the address is not Holdfast's, or a proxy removed it")
        expires = int(headers["Holdfast-Expires"]) if "Holdfast-Expires" in headers else None
        honoured = {"true": True, "false": False}.get(headers.get("Holdfast-Read-Your-Writes", ""))
        version = headers["ETag"].removeprefix("W/").strip('"')  # a compressing proxy weakens it
        return Entry(key, response.body, version, expires, headers.get("Holdfast-Stale") == "true", honoured)

    def put(
        self,
        key: str,
        value: bytes | str,
        *,
        ttl: float | None = None,
        if_version: str | None = None,
        if_absent: bool = False,
        idempotent: bool = False,
    ) -> str:
        """Returns the new version. `ttl` is in seconds; without it the key does not expire. Conditions need CP.

        `idempotent` allows a retry after an unknown outcome. The write may then be applied twice, and overwrite another in between.
        """
        if not isinstance(value, bytes | str):
            raise TypeError(f"a value is bytes or str, not {type(value).__name__}")
        target = _path(key) + ("" if ttl is None else f"?ttl={ttl:.3f}")
        return self._write("PUT", target, value.encode() if isinstance(value, str) else value, if_version, if_absent, idempotent)

    def delete(self, key: str, *, if_version: str | None = None, idempotent: bool = False) -> None:
        """Without a condition, it succeeds even if the key is absent."""
        self._write("DELETE", _path(key), None, if_version, False, idempotent)

    def page(self, prefix: str = "", after: str = "", *, values: bool = False) -> tuple[list[Entry], str | None]:
        """One page, which may be empty, and the `after` of the next; None after the last. Without `values` they are empty."""
        query = urlencode({"prefix": prefix, "after": after, "values": str(values).lower()})
        found = self._transport.request("GET", f"/v1/kv?{query}", None, {}, repeatable=True).json()
        if "items" not in found:
            raise Refused("the response is not a listing: the address is not Holdfast's")
        entries = [
            Entry(item["key"], base64.b64decode(item.get("value_base64", "")), item["version"], item["expires"], found["stale"])
            for item in found["items"]
        ]
        return entries, found["next"]

    def list(self, prefix: str = "", *, values: bool = False) -> Iterator[Entry]:
        """The keys with this prefix in byte order, fetched a page at a time. Not a snapshot."""
        after: str | None = ""
        while after is not None:
            entries, after = self.page(prefix, after, values=values)
            yield from entries

    def update(self, key: str, change: Callable[[bytes | None], bytes | str | None], *, ttl: float | None = None) -> bytes | None:
        """Atomically replace the value with `change(value)`, and return that. None stands for an absent key. Needs CP.

        `change` runs again after each conflict, and at most one of its results is stored. Raises ConditionFailed if the conflicts outlast
        the timeout.
        """
        deadline, conflicts = time.monotonic() + self._transport.timeout, 0
        while True:
            old = self.get(key)
            new = change(old.value if old else None)
            try:
                if new is not None:
                    self.put(key, new, ttl=ttl, if_version=old.version if old else None, if_absent=old is None)
                elif old:
                    self.delete(key, if_version=old.version)
                return new.encode() if isinstance(new, str) else new
            except ConditionFailed:
                if time.monotonic() >= deadline:
                    raise
            conflicts += 1
            time.sleep(backoff(min(conflicts, 5)))

    def lock(self, key: str, ttl: float, wait: float | None = None) -> Lock:
        """A lease of `ttl` seconds, for use in a `with` statement. `wait` limits the seconds spent acquiring it. Needs CP."""
        return Lock(self, key, ttl, wait)

    def _write(self, method: str, target: str, body: bytes | None, if_version: str | None, if_absent: bool, idempotent: bool) -> str:
        headers = ({} if if_version is None else {"If-Match": f'"{if_version}"'}) | ({"If-None-Match": "*"} if if_absent else {})
        # A version matches at most once. A key can be absent again, so that condition does not make a retry safe.
        repeatable = idempotent or if_version is not None
        with self._session_lock or contextlib.nullcontext():  # each token builds on the one before
            response = self._transport.request(method, target, body, headers | {SESSION_HEADER: self.session_token}, repeatable)
            if self._session_lock:
                self.session_token = response.headers.get(SESSION_HEADER, self.session_token)
        if not (version := response.json().get("version")):
            raise OutcomeUnknown("the response has no version: the address is not Holdfast's")
        return str(version)


def _path(key: str) -> str:
    return "/v1/kv/" + quote(key, safe="")
