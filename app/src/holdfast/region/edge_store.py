"""Reads and writes keys through the edge, for `holdfast region replay` and `holdfast backup compare-keys`.

It uses /v1/kv, and makes CP writes conditional. It falls back to /read and /write if the service was rolled back to a
release without /v1/kv, and to unconditional writes if the service is on data format 1.
"""

from __future__ import annotations

import time
from dataclasses import dataclass
from email.utils import parsedate_to_datetime
from urllib.parse import quote

from ..errors import DATA_FORMAT, NO_KEY, NotSupported
from ..probe.client import Client
from ..probe.http1 import Response
from ..probe.records import NOT_FOUND, OK
from ..probe.responses import outcome, parse
from .lost_writes import ABSENT, Content


@dataclass(frozen=True, slots=True)
class Reply:
    """The service's response to a read or write.

    ``code``: "ok" or the error code. Reading a missing key is "ok", with an empty ``version``.
    ``now_ms``: the time by the service's clock.
    """

    code: str
    version: str = ""
    content: Content = ABSENT
    now_ms: int = 0
    stale: bool = False
    retry_after: float = 1.0


class EdgeStore:
    """Reads and writes the keys of one mode through the edge.

    Methods raise the client's Refused and NoResponse, and UnicodeEncodeError for a key that is not UTF-8.
    """

    def __init__(self, client: Client, mode: str, timeout: float) -> None:
        self.client, self._timeout = client, timeout
        self._has_v1, self._conditional = True, mode == "cp"

    async def read(self, key: str) -> Reply:
        if self._has_v1:
            answer = await self.client.request("GET", _path("/v1/kv", key), {}, b"", self._timeout)
            if answer.status == 200:
                headers = answer.headers
                expires = headers.get(b"holdfast-expires")
                content = Content(answer.body, int(expires) if expires else None)
                version, stale = headers.get(b"etag", b"").decode().strip('"'), headers.get(b"holdfast-stale")
                return Reply(OK, version, content, _now_ms(answer), stale == b"true")
            if not self._lacks_v1(answer):
                return _from_json(answer, missing=OK)
        return _from_json(await self.client.read(key, None, self._timeout), missing=OK)

    async def write(self, key: str, content: Content, seen: Reply) -> Reply:
        """Store ``content``, or delete the key if ``content`` has no value.

        Where the service supports conditions, the write succeeds only if the key is unchanged since the read ``seen``.
        ``content`` must not have expired by the time of that read.
        """
        value, expires_ms = content.value, content.expires_ms
        query = "" if expires_ms is None else f"?ttl={(expires_ms - seen.now_ms) / 1000:.3f}"
        while self._has_v1:
            condition = {"If-Match": f'"{seen.version}"'} if seen.version else {"If-None-Match": "*"}
            headers = condition if self._conditional else {}
            method = "DELETE" if value is None else "PUT"
            answer = await self.client.request(
                method, _path("/v1/kv", key) + query, headers, value or b"", self._timeout
            )
            if headers and answer.status == NotSupported.status and parse(answer.body).get("reason") == DATA_FORMAT:
                self._conditional = False
            elif not self._lacks_v1(answer):
                return _from_json(answer)
        if query:
            return Reply(NotSupported.code)
        method = "DELETE" if value is None else "POST"
        return _from_json(await self.client.request(method, _path("/write", key), {}, value or b"", self._timeout))

    def _lacks_v1(self, answer: Response) -> bool:
        lacks = answer.status == 404 and parse(answer.body).get("reason") != NO_KEY
        self._has_v1 = self._has_v1 and not lacks
        return lacks


def _path(route: str, key: str) -> str:
    return f"{route}/{quote(key, safe=':')}"


def _from_json(answer: Response, missing: str = NOT_FOUND) -> Reply:
    body = parse(answer.body)
    code, after = outcome(answer.status, body), answer.headers.get(b"retry-after", b"")
    return Reply(
        missing if code == NOT_FOUND else code,
        str(body.get("version") or ""),
        Content(str(body["value"]).encode()) if "value" in body else ABSENT,
        _now_ms(answer),
        bool(body.get("stale")),
        float(after) if after.isdigit() else 1.0,
    )


def _now_ms(answer: Response) -> int:
    """Estimate the service's time: the local clock, clamped to the second in the Date header.

    A wrong local clock must not make a value look expired, or change its expiry time.
    """
    now = time.time()
    try:
        date = parsedate_to_datetime(answer.headers.get(b"date", b"").decode()).timestamp()
    except ValueError:
        return int(now * 1000)
    return int(min(max(now, date), date + 1) * 1000)
