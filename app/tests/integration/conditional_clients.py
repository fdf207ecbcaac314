"""Clients of /v1/kv that record their responses: a mix of all operations, a counter, and a lock."""

from __future__ import annotations

import http.client
import json
import time
from collections import Counter, defaultdict
from itertools import pairwise
from random import Random

from tests.support.service.cluster import App, Reply
from tests.support.service.linearizability import ANY_VALUE, ANYTHING, INFINITY, Op, expiry, linearizable

NO_ANSWER = Reply(0, {}, b"", 0.0)
#: Clients move to a new key every KEY_SEC, which keeps each history short enough to check.
KEY_SEC, TTL_SEC, LEASE_SEC = 0.7, 0.05, 0.5
#: A margin for rounding, because the service stores expiry times in whole milliseconds.
ROUNDING_SEC = 0.002


def ask(app: App, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> Reply:
    try:
        return app.request(method, f"/v1/kv/{path}", body, headers=headers)
    except (OSError, http.client.HTTPException):
        return NO_ANSWER


class Mix:
    def __init__(self) -> None:
        self.ops: dict[str, list[Op]] = defaultdict(list)
        self.outcomes: Counter[str] = Counter()
        self._seen: dict[str, tuple[str, str]] = {}

    def step(self, app: App, rnd: Random) -> None:
        key = f"mix/{int(time.monotonic() / KEY_SEC)}"
        what = rnd.choice(("read", "read", "plain", "swap", "swap", "create", "replace"))
        if what == "read":
            self.read(app, key)
            return
        headers, expects = {}, ANYTHING
        if what == "swap" and key in self._seen:
            etag, expects = self._seen[key]
            headers = {"If-Match": etag}
        elif what != "plain":
            headers, expects = ({"If-Match": "*"}, ANY_VALUE) if what == "replace" else ({"If-None-Match": "*"}, None)
        value = None if rnd.random() < 0.2 else f"{rnd.getrandbits(64):x}"
        query, started = f"?ttl={TTL_SEC}" if value and rnd.random() < 0.3 else "", time.monotonic()
        reply = ask(app, "PUT" if value else "DELETE", key + query, value and value.encode(), headers)
        ended, ops = time.monotonic(), self.ops[key]
        self.outcomes[f"{'conditional' if headers else 'plain'} {reply.status}"] += 1
        if query:
            ops.append(expiry(value, started + TTL_SEC - ROUNDING_SEC))
        if reply.status == 200:
            ops.append(Op(started, ended, "write", value, expects, reply.json["version"]))
            if value:
                self._seen[key] = (reply.headers["ETag"], value)
        elif reply.status == 412:
            ops.append(Op(started, ended, "rejected", value, expects))
        elif reply.status != 503:
            ops.append(Op(started, INFINITY, "write", value, expects))

    def read(self, app: App, key: str) -> bool:
        started = time.monotonic()
        reply = ask(app, "GET", key)
        self.outcomes[f"read {reply.status}"] += 1
        if reply.status == 200:
            etag, value = self._seen[key] = (reply.headers["ETag"], reply.body.decode())
            self.ops[key].append(Op(started, time.monotonic(), "read", value, version=etag.strip('"')))
        elif reply.status == 404:
            self.ops[key].append(Op(started, time.monotonic(), "read", None))
        return reply.status in (200, 404)

    def problem(self) -> str | None:
        return next((f"{key}: {ops}" for key, ops in self.ops.items() if not linearizable(ops)), None)


class SharedCounter:
    """A counter that several clients increment with compare-and-set.

    The value holds the total and each client's own count, so that a client can find out whether a write with an unknown
    outcome was applied.
    """

    def __init__(self) -> None:
        self.increments: Counter[str] = Counter()

    def step(self, app: App, rnd: Random) -> None:
        """Increment the counter once, retrying until it is known to have worked.

        Use only one client per app instance: the instance's port identifies the client.
        """
        client = str(app.port)
        mine = self.increments[client] + 1
        while True:
            read = ask(app, "GET", "counter")
            if read.status in (200, 404):
                held = read.json if read.status == 200 else {"total": 0}
                if held.get(client) == mine:
                    break
                headers = {"If-Match": read.headers["ETag"]} if read.status == 200 else {"If-None-Match": "*"}
                new = json.dumps(held | {"total": held["total"] + 1, client: mine}).encode()
                if ask(app, "PUT", "counter", new, headers).status == 200:
                    break
            time.sleep(rnd.uniform(0, 0.02))
        self.increments[client] = mine

    def problem(self, total: int) -> str | None:
        return None if total == self.increments.total() else f"{self.increments.total()} increments gave {total}"


class Lock:
    """A lock with a TTL, for which several clients compete.

    A holder counts its lease from the moment it sent the request. Some holders let the lock expire instead of releasing
    it.
    """

    def __init__(self) -> None:
        #: (start, end, fencing token) of each grant.
        self.held: list[tuple[float, float, str]] = []

    def step(self, app: App, rnd: Random) -> None:
        until = time.monotonic() + LEASE_SEC - ROUNDING_SEC
        reply = ask(app, "PUT", f"lock?ttl={LEASE_SEC}", b"mine", {"If-None-Match": "*"})
        granted = time.monotonic()
        if reply.status != 200 or granted >= until:
            return
        if releases := rnd.random() < 0.85:
            time.sleep(rnd.uniform(0, 0.03))
            until = min(until, time.monotonic())
        self.held.append((granted, until, reply.json["version"]))
        if releases:
            ask(app, "DELETE", "lock", headers={"If-Match": reply.headers["ETag"]})

    def problem(self) -> str | None:
        wrong = ((one, two) for one, two in pairwise(sorted(self.held)) if two[0] < one[1] or two[2] <= one[2])
        return next((f"two holders, or a token that did not grow: {pair}" for pair in wrong), None)
