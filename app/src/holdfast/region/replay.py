"""`holdfast region replay`: writes the lost writes from `region compare` back through the edge, as a normal client.

Each key is read first, and written only if it is unchanged since the comparison. A key that already has the value
counts as done, so an interrupted replay can be rerun. In CP mode on data format 2 the write is conditional on that
read. Otherwise it can overwrite another client's write made in between.

A value keeps its deadline. If that has passed, the key is deleted instead, as it would have expired.

The command prints one JSON object on standard output. ``Exit`` lists the exit codes.
"""

from __future__ import annotations

import asyncio
import json
import math
import sys
from argparse import Namespace
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import IntEnum, StrEnum
from pathlib import Path
from typing import Any

from ..errors import SettingsError
from ..probe.client import Client, NoResponse, Refused, Url
from ..probe.options import Target, checked, make_access
from .compare import CONFLICT, SAFE, UNDONE, epoch_of
from .edge_store import EdgeStore, Reply
from .lost_writes import Content, read_lines, read_summary

PARALLEL = 8
ATTEMPTS = 5
MAX_LISTED_KEYS = 20
#: The cap on a response's Retry-After.
LONGEST_WAIT_SEC = 60.0
_STALE = "a stale read"
_RETRYABLE = ("no_quorum", "unavailable", "rate_limited", "outcome_unknown", _STALE)


class Exit(IntEnum):
    OK = 0
    USAGE = 2
    INCOMPLETE = 3
    CHANGED = 4
    REFUSED = 6


class Stop(Exception):
    """Abort the replay, because every remaining line would fail in the same way."""


class End(StrEnum):
    REPLAYED = "replayed"
    ALREADY = "already"
    CHANGED = "changed"
    FAILED = "failed"


def classify(line: dict[str, Any], present: Reply, epoch: int) -> End | None:
    """Classify a lost write by its key's current state. None means unchanged since the comparison, so replay it.

    ``epoch``: the first epoch at which only the active region wrote. Pure.
    """
    there, lost = line["there"], Content.of(line).at(present.now_ms)
    if present.content.value is None:
        if lost.value is None:
            return End.ALREADY
        was_gone = there is None or there["kind"] == "tombstone" or there.get("expires", math.inf) <= present.now_ms
        return None if was_gone else End.CHANGED
    if there is not None and present.version == there["version"]:
        return None
    return End.ALREADY if epoch_of(present.version) >= epoch and present.content.matches(lost) else End.CHANGED


def execute(arguments: Namespace) -> int:
    """Run the command and return its exit code. Raises SettingsError."""
    path = Path(arguments.file)
    if not 0 < arguments.rate <= 10_000:
        raise SettingsError(f"--rate is {arguments.rate:g}: it must be above 0 and at most 10000 per second")
    if arguments.token_file is None:
        raise SettingsError("--token-file is missing: give a file containing a token with the write role")
    summary = read_summary(path)
    refused = _refusal_reason(summary, arguments)
    if refused:
        sys.stderr.write(f"holdfast region: {refused}; nothing was written\n")
        sys.stdout.write(json.dumps({"result": "refused", "why": refused}) + "\n")
        return int(Exit.REFUSED)
    given = (("cp", arguments.url_cp), ("ap", arguments.url_ap))
    targets = tuple(checked("edge", mode, url, f"--url-{mode}") for mode, url in given if url)
    if not targets:
        raise SettingsError("--url-cp and --url-ap are both missing: give the URLs of the active region")
    return asyncio.run(Replay(path, summary, arguments, targets).run())


def _refusal_reason(summary: dict[str, Any], arguments: Namespace) -> str:
    if not summary.get("complete"):
        return f"{arguments.file} is incomplete ({summary.get('problem')}): rerun compare, --without any lost nodes"
    if arguments.of not in (None, summary.get("region")):
        return f"{arguments.file} comes from region {summary.get('region')}, but --from-region is {arguments.of}"
    return ""


@dataclass(slots=True)
class _Tally:
    counts: dict[str, int] = field(default_factory=lambda: dict.fromkeys([str(e) for e in End], 0))
    keys: dict[str, list[str]] = field(default_factory=lambda: {End.CHANGED: [], End.FAILED: []})
    left: dict[str, int] = field(default_factory=lambda: {SAFE: 0, CONFLICT: 0, UNDONE: 0})
    why: str = ""

    def add(self, end: End, line: dict[str, Any], reason: str = "") -> None:
        self.counts[end] += 1
        named = self.keys.get(end)
        if named is not None and len(named) < MAX_LISTED_KEYS:
            named.append(line["key"])
        self.why = self.why or reason

    def fields(self) -> dict[str, Any]:
        return {**self.counts, "left": self.left} | {f"{end}_keys": keys for end, keys in self.keys.items()}


class Replay:
    def __init__(self, path: Path, summary: dict[str, Any], arguments: Namespace, targets: tuple[Target, ...]) -> None:
        self._path, self._epoch = path, int(summary["epoch"])
        # Files from `backup compare-keys` have no parted_epoch.
        self._diverged_epoch = int(summary.get("parted_epoch") or self._epoch)
        self._classes = frozenset(arguments.classes or [SAFE])
        self._keys, self._drills = frozenset(arguments.key), arguments.drills
        access = make_access(targets, arguments.ca_file, arguments.token_file, arguments.timeout, arguments.resolver)
        self._access, self._timeout, self._targets = access, arguments.timeout, targets
        self._interval, self._next = 1 / arguments.rate, 0.0
        self._stores: dict[str, EdgeStore] = {}
        self._tally = _Tally()
        self._applications = _Tally()  # the same, without drills' keys

    async def run(self) -> int:
        access = self._access
        for target in self._targets:
            client = Client(Url.parse(target.url), access.token, access.tls, access.lookup())
            self._stores[target.mode] = EdgeStore(client, target.mode, self._timeout)
            client.start()
        lines, stopped = self._chosen(), ""
        workers: list[asyncio.Task[None]] = []
        try:
            while not self._tally.counts[End.REPLAYED] and (first := next(lines, None)) is not None:
                await self._work(iter([first]))  # write one key first, to verify that this is the right service
            workers += [asyncio.create_task(self._work(lines)) for _ in range(PARALLEL)]
            await asyncio.gather(*workers)
        except Stop as error:
            stopped = str(error)
        finally:
            for worker in workers:
                worker.cancel()
            await asyncio.gather(*workers, return_exceptions=True)
            for store in self._stores.values():
                store.client.close()
        return self._end(stopped)

    def _end(self, stopped: str) -> int:
        tally = self._tally
        failed, changed = tally.counts[End.FAILED], tally.counts[End.CHANGED]
        code = Exit.REFUSED if stopped else Exit.INCOMPLETE if failed else Exit.CHANGED if changed else Exit.OK
        if stopped:
            sys.stderr.write(f"holdfast region: {stopped}; stopped\n")
        elif failed:
            sys.stderr.write(f"holdfast region: {failed} could not be written ({tally.why}); run this again\n")
        shown = {"result": code.name.lower(), **tally.fields()} | ({"why": stopped} if stopped else {})
        if self._drills:
            shown["applications"] = self._applications.fields()
        sys.stdout.write(json.dumps(shown) + "\n")
        return int(code)

    def _chosen(self) -> Iterator[dict[str, Any]]:
        """The lines to replay, shared by all workers. Keys are unique, so order does not matter."""
        for line in read_lines(self._path):
            wanted = line["class"] in self._classes and (not self._keys or line["key"] in self._keys)
            if wanted and line["face"] in self._stores and (self._drills or not line.get("drill")):
                yield line
            else:
                for tally in self._tallies(line):
                    tally.left[line["class"]] += 1

    def _tallies(self, line: dict[str, Any]) -> list[_Tally]:
        return [self._tally] if line.get("drill") else [self._tally, self._applications]

    async def _work(self, lines: Iterator[dict[str, Any]]) -> None:
        for line in lines:
            try:
                end, reason = await self._replay_line(line), ""
            except (Refused, NoResponse, _Failed) as error:
                end, reason = End.FAILED, str(error)
            except UnicodeEncodeError:
                end, reason = End.FAILED, "not valid UTF-8"
            for tally in self._tallies(line):
                tally.add(end, line, reason)

    async def _replay_line(self, line: dict[str, Any]) -> End:
        await self._pace()
        maybe_written = False
        for attempt in range(ATTEMPTS):
            present = await self._read(line)
            end = classify(line, present, self._diverged_epoch)
            if end is not None:
                return End.REPLAYED if maybe_written and end is End.ALREADY else end
            reply = await self._stores[line["face"]].write(line["key"], Content.of(line).at(present.now_ms), present)
            if reply.code == "ok":
                self._check_epoch(reply.version)
                return End.REPLAYED
            maybe_written = maybe_written or reply.code == "outcome_unknown"
            if reply.code != "precondition_failed":
                await self._wait_or_fail(reply.code, reply, attempt)
        raise _Failed("no definite response after retries")

    async def _read(self, line: dict[str, Any]) -> Reply:
        for attempt in range(ATTEMPTS):
            reply = await self._stores[line["face"]].read(line["key"])
            if reply.code == "ok" and not reply.stale:
                self._check_epoch(reply.version, reading=True)
                return reply
            await self._wait_or_fail(_STALE if reply.stale else reply.code, reply, attempt)
        raise _Failed("no definite response after retries")

    def _check_epoch(self, version: str, reading: bool = False) -> None:
        epoch = epoch_of(version)
        if epoch > self._epoch or (not reading and epoch != self._epoch):
            raise Stop(f"the service is at region epoch {epoch}, but FILE is from epoch {self._epoch}: rerun compare")

    async def _wait_or_fail(self, code: str, reply: Reply, attempt: int) -> None:
        if code in ("unauthorized", "forbidden", "fenced"):
            raise Stop(f"the service returned {code}: use the active region's URL and a write token for these keys")
        if code not in _RETRYABLE or attempt + 1 == ATTEMPTS:
            raise _Failed(code)
        await asyncio.sleep(min(LONGEST_WAIT_SEC, reply.retry_after))

    async def _pace(self) -> None:
        loop = asyncio.get_running_loop()
        now = loop.time()
        self._next = max(self._next + self._interval, now)
        if self._next > now:
            await asyncio.sleep(self._next - now)


class _Failed(Exception):
    """One write could not be replayed. The replay continues with the others."""
