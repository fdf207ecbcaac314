"""The operations of /v1/kv."""

from __future__ import annotations  # otherwise, from Python 3.14, `list` in an annotation would mean the method

import base64
import contextlib
import copy
import os
import threading
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any, Self
from urllib.parse import quote, urlencode

from . import parameters
from .endpoint import Response
from .errors import OutcomeUnknown, Refused
from .transport import DEFAULT_TIMEOUT_SECONDS, Options, Transport

SESSION_HEADER = "X-Session-Token"
#: Repeats the key, so that the service can refuse a path that a proxy has normalized.
KEY_HEADER = "Holdfast-Key"


@dataclass(frozen=True)
class Entry:
    """A key with its value and version.

    `expires` is in Unix milliseconds. Only AP reads report `stale` and `read_your_writes`.
    """

    key: str
    value: bytes
    version: str
    expires: int | None = None
    stale: bool = False
    read_your_writes: bool | None = None


def entry_of(key: str, response: Response) -> Entry | None:
    """Convert the 200 or 404 of a read."""
    if response.status == 404:
        return None
    headers = response.headers
    if "ETag" not in headers:
        raise Refused("the response has no ETag: the address is not Holdfast's, or a proxy removed it")
    expires = int(headers["Holdfast-Expires"]) if "Holdfast-Expires" in headers else None
    honoured = {"true": True, "false": False}.get(headers.get("Holdfast-Read-Your-Writes", ""))
    version = headers["ETag"].removeprefix("W/").strip('"')  # a compressing proxy adds W/ to the ETag
    return Entry(key, response.body, version, expires, headers.get("Holdfast-Stale") == "true", honoured)


class Keyspace:
    """The part of Client that maps directly to HTTP requests."""

    def __init__(
        self,
        edges: str | Sequence[str],
        token: str,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float | timedelta = DEFAULT_TIMEOUT_SECONDS,
    ) -> None:
        given = edges.replace(",", " ").split() if isinstance(edges, str) else edges
        urls = list(given) if isinstance(given, Iterable) else [given]
        if not all(isinstance(url, str) for url in urls):
            raise TypeError("edges must be a str or a sequence of str")
        if not isinstance(token, str):
            raise parameters.WrongType.of("token", "a str", token)
        self._transport = Transport(list(dict.fromkeys(urls)), token, ca_file)
        self._options = Options(parameters.seconds("timeout", timeout))
        #: Sent with each request for a key. Outside a session it is empty, which tells the service not to create a
        #: cookie session.
        self.session_token = ""
        self._session_lock: threading.Lock | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the idle connections."""
        self._transport.close()

    def session(self, token: str | None = "") -> Self:
        """Return a client that reads its own AP writes, and shares this client's connections.

        To continue another session, pass its `session_token` as `token`.
        """
        session = copy.copy(self)
        session.session_token, session._session_lock = token or "", threading.Lock()
        return session

    def get(self, key: str) -> Entry | None:
        """Return the key's entry, or None if the key is absent or has expired."""
        return self._get(key, {})

    def _get(self, key: str, condition: dict[str, str]) -> Entry | None:
        return entry_of(key, self._request("GET", key, "", None, condition, repeatable=True))

    def put(
        self,
        key: str,
        value: bytes | str,
        *,
        ttl: float | timedelta | None = None,
        if_version: str | None = None,
        if_absent: bool = False,
        idempotent: bool = False,
    ) -> str:
        """Store a value and return its version.

        `ttl` is in seconds; without it the key does not expire. Conditions need CP.

        `idempotent` allows a retry after an unknown outcome. The write may then be applied twice, and overwrite another
        in between.
        """
        if not isinstance(value, bytes | str):
            raise TypeError(f"a value is bytes or str, not {type(value).__name__}")
        query = "" if ttl is None else f"?ttl={parameters.seconds('ttl', ttl):.3f}"
        return self._write(
            "PUT", key, query, value.encode() if isinstance(value, str) else value, if_version, if_absent, idempotent
        )

    def delete(self, key: str, *, if_version: str | None = None, idempotent: bool = False) -> None:
        """Delete a key. Without `if_version`, this succeeds even if the key is absent."""
        self._write("DELETE", key, "", None, if_version, False, idempotent)

    def page(self, prefix: str = "", after: str | None = "", *, values: bool = False) -> tuple[list[Entry], str | None]:
        """Return one page of entries, which may be empty, and a cursor to pass as `after` for the next page.

        The cursor is None on the last page. Each entry's value is empty unless `values` is true.
        """
        cursor = b"" if after is None else parameters.key_part("after", after)
        query = urlencode(
            {"prefix": parameters.key_part("prefix", prefix), "after": cursor, "values": str(values).lower()}
        )
        found = self._transport.request("GET", f"/v1/kv?{query}", None, {}, self._options, repeatable=True).json()
        if "items" not in found:
            raise Refused("the response is not a listing: the address is not Holdfast's")
        entries = [
            Entry(
                item["key"],
                base64.b64decode(item.get("value_base64", "")),
                item["version"],
                item["expires"],
                found["stale"],
            )
            for item in found["items"]
        ]
        return entries, found["next"]

    def list(self, prefix: str = "", *, values: bool = False) -> Iterator[Entry]:
        """The keys with this prefix in byte order, fetched a page at a time. Not a snapshot."""
        after: str | None = ""
        while after is not None:
            entries, after = self.page(prefix, after, values=values)
            yield from entries

    def _with_options(self, **changes: Any) -> Self:
        """Return a client with different retry options that shares this client's connections.

        Internal to this package.
        """
        other = copy.copy(self)
        other._options = replace(self._options, **changes)
        return other

    def _write(
        self,
        method: str,
        key: str,
        query: str,
        body: bytes | None,
        if_version: str | None,
        if_absent: bool,
        idempotent: bool,
    ) -> str:
        if isinstance(if_version, bytes):
            if_version = if_version.decode("latin-1")
        headers = ({} if if_version is None else {"If-Match": f'"{if_version}"'}) | (
            {"If-None-Match": "*"} if if_absent else {}
        )
        # if_version makes a retry safe, because a version matches at most once. if_absent does not: the key can become
        # absent again.
        repeatable = idempotent or if_version is not None
        # serialize a session's writes: each session token builds on the previous one
        with self._session_lock or contextlib.nullcontext():
            response = self._request(method, key, query, body, headers, repeatable)
            if self._session_lock:
                self.session_token = response.headers.get(SESSION_HEADER, self.session_token)
        fields = response.json()
        if not fields.get("version"):
            raise OutcomeUnknown("the response has no version: the address is not Holdfast's")
        # older releases ignore KEY_HEADER
        if "key" in fields and fields["key"] != parameters.key(key).decode(errors="replace"):
            raise OutcomeUnknown(
                f"a proxy changed the key {key!r} to {fields['key']!r}. Make it pass the path unchanged", "bad_key"
            )
        return str(fields["version"])

    def _request(
        self, method: str, key: str, query: str, body: bytes | None, headers: dict[str, str], repeatable: bool
    ) -> Response:
        encoded = quote(parameters.key(key), safe="")
        headers = headers | {KEY_HEADER: encoded, SESSION_HEADER: self.session_token}
        return self._transport.request(method, f"/v1/kv/{encoded}{query}", body, headers, self._options, repeatable)
