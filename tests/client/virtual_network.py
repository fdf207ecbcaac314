"""Runs the real client in virtual time, against a linearizable model of one key behind an unreliable network."""

import heapq
import itertools
import json
import math
import random
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from http.client import HTTPMessage
from types import SimpleNamespace
from typing import Any

import pytest
from greenlet import getcurrent, greenlet
from holdfast.server.waiters import PAUSE_SEC
from holdfast_client import (
    Client,
    HoldfastError,
    OutcomeUnknown,
    Unavailable,
    client,
    endpoint,
    lock,
    transport,
    waiting,
)

FAULTS = ("refused", "503", "429", "504", "lost request", "late request", "lost response", "late response")


@dataclass
class Call:
    """One call of the library. `writes` counts the writes that it caused, including those applied after it ended."""

    actor: greenlet
    name: str
    started: float
    ended: float = math.inf
    result: Any = None
    writes: int = 0


@dataclass
class Key:
    value: bytes = b""
    version: str = ""
    expires: float = 0.0
    #: When the key went from absent to present, and by whom.
    creations: list[tuple[float, greenlet]] = field(default_factory=list)


def response(status: int, body: bytes | dict[str, Any], headers: Mapping[str, str] = {}) -> endpoint.Response:
    message = HTTPMessage()
    for name, value in {"Content-Type": "application/json", **headers}.items():
        message[name] = value
    return endpoint.Response(status, message, body if isinstance(body, bytes) else json.dumps(body).encode())


class World:
    """The simulation: a virtual clock, a scheduler, the network and one key.

    `fault()` chooses what happens to each request.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch, seed: int = 0, fault_rate: float = 0.0) -> None:
        self.random, self.now, self.key, self.requests = random.Random(seed), 0.0, Key(), 0
        self.fault = lambda: self.random.choice(FAULTS) if self.random.random() < fault_rate else ""
        #: Whether the service holds long polls. Older releases do not.
        self.holds = bool(seed % 2)
        #: Whether it advises a pause after them, as it does if the rate limit is low.
        self.low_limit = seed % 4 == 3
        self.calls: list[Call] = []
        self._current: dict[greenlet, Call] = {}
        self._events: list[tuple[float, int, Callable[[], object]]] = []
        self._numbers, self._scheduler = itertools.count(1), getcurrent()
        for module in (client, lock, transport, waiting):
            monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: self.now, sleep=self.sleep))
        monkeypatch.setattr(random, "uniform", self.random.uniform)
        monkeypatch.setattr(transport.ssl, "create_default_context", lambda cafile: None)
        monkeypatch.setattr(endpoint.Endpoint, "send", self._send)

    def client(self, **options: Any) -> Client:
        return Client(["127.0.0.1:1", "127.0.0.1:2"], "token", **options)

    def run(self, *actors: Callable[[], object]) -> None:
        """Run until all actors have ended and all delayed requests have arrived."""
        for actor in actors:
            self._schedule(0, greenlet(actor).switch)
        while self._events:
            self.now, _, event = heapq.heappop(self._events)
            assert self.now < 86400, "an actor is still running after a simulated day"
            event()

    def call(self, method: Callable[..., object], *arguments: object) -> Call:
        """Call a library method and record it. A HoldfastError is stored as the result."""
        call = self._current[getcurrent()] = Call(getcurrent(), method.__name__, self.now)
        try:
            call.result = method(*arguments)
        except HoldfastError as error:
            call.result = error
        call.ended = self.now
        self.calls.append(call)
        return call

    def sleep(self, seconds: float) -> None:
        self._schedule(seconds, getcurrent().switch)
        self._scheduler.switch()

    def _schedule(self, seconds: float, event: Callable[[], object]) -> None:
        heapq.heappush(self._events, (self.now + seconds, next(self._numbers), event))

    def _send(
        self, method: str, target: str, body: bytes, headers: Mapping[str, str], *timeouts: float
    ) -> endpoint.Response:
        fault, call, responses = self.fault(), self._current[getcurrent()], []
        self.requests += 1
        self.sleep(0.001)
        if fault == "refused":
            raise Unavailable(fault)
        if fault in ("503", "429"):
            return response(
                int(fault), {"error": {"code": "fenced" if fault == "503" else "rate_limited"}}, {"Retry-After": "7"}
            )
        held_for = 0 if fault == "lost request" else self._hold(headers)
        patience = min(timeouts) - held_for
        outward = self.random.uniform(0, 20 if fault in ("late request", "504") else 0.02)
        round_trip = outward + self.random.uniform(0, 7 if fault == "late response" else 0.02)
        if fault != "lost request":
            self._schedule(outward, lambda: responses.append(self._apply(call, method, target, body, headers)))
        if fault == "504":
            return response(504, {"error": {"code": "outcome_unknown"}})
        if fault.startswith("lost") or round_trip > patience:
            self.sleep(patience)
            raise OutcomeUnknown(fault) from TimeoutError()
        self.sleep(round_trip)
        if held_for:
            responses[0].headers["Preference-Applied"] = headers["Prefer"]
            if self.low_limit:
                responses[0].headers["Retry-After"] = str(PAUSE_SEC)
        return responses[0]

    def _hold(self, headers: Mapping[str, str]) -> float:
        """Hold a long poll while its key is unchanged, and return for how many seconds."""
        started, seconds = self.now, int(headers.get("Prefer", "0").removeprefix("wait="))
        while self.holds and self.now + 0.1 < started + seconds and self._unchanged(headers):
            self.sleep(0.25)
        return self.now - started

    def _unchanged(self, headers: Mapping[str, str]) -> bool:
        matching = ("*", f'"{self.key.version}"') if self.now < self.key.expires else (None,)
        return headers.get("If-None-Match") in matching

    def _apply(
        self, call: Call, method: str, target: str, body: bytes, headers: Mapping[str, str]
    ) -> endpoint.Response:
        key = self.key
        etag = f'"{key.version}"' if self.now < key.expires else ""
        if method == "GET":
            if etag and self._unchanged(headers):
                return response(304, b"", {"ETag": etag})
            return response(200, key.value, {"ETag": etag}) if etag else response(404, {"reason": "no_key"})
        if headers.get("If-Match", etag) != etag or (etag and "If-None-Match" in headers):
            return response(412, {})
        call.writes += 1
        if not etag:
            key.creations.append((self.now, call.actor))
        key.value, key.version = body, f"{next(self._numbers):09}"
        key.expires = 0 if method == "DELETE" else self.now + float(target.partition("?ttl=")[2] or "inf")
        return response(200, {"version": key.version})
