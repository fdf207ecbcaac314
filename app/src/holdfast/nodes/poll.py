"""Polls a region's nodes concurrently under one deadline, and replaces guards for region/serving.py.

A poll is a few plain commands, which work in any state of a node. Loops use lua/region_poll.lua instead, which returns
the same in far fewer bytes, and fall back to the commands if a node rejects the script, as it does while loading.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from functools import partial
from typing import Any

from ..settings import LEASED, Address, NodeSettings, RedisAccess
from . import scripts
from .command import Answer, Done, Failed, Outcome, plain_command, script_command
from .guard import Guard, counted
from .links import TIMED_OUT, Gathering, Links
from .status import Status

#: Reasons why a reachable node rejected a guard change. The caller should poll again and retry.
CHANGED, RESTARTED = "another process changed its guard", "it restarted during the operation"
LATE = "its observed state is out of date"

#: In the same order as in lua/region_poll.lua.
_FIELDS = (
    "state",
    "region",
    "node",
    "region_epoch",
    "membership_epoch",
    "incarnation",
    "confirmed",
    "fenced_from",
    "reason",
    "copied_ms",
    "fenced_epoch",
    "restored_to",
    "history",
    "history_before",
    "promoted_epoch",
    "adopted_ms",
    "nodes",
    "failover",
    "switchover",
    "no_lease",
    "horizon_ms",
    "verified",
    "damaged",
    "joined",
    "verifier",
)
_FULL: tuple[tuple[Any, ...], ...] = (
    ("INFO", "server", "replication", "persistence", "memory"),
    ("HMGET", scripts.GUARD, *_FIELDS),
    ("GET", scripts.HEARTBEAT),
    ("DBSIZE",),
    ("TIME",),
)
#: The commands needed to tell whether the other region serves. HMGET must not come last, because
#: ``detection.unreported_lease`` identifies clients by their last command.
_BRIEF: tuple[tuple[Any, ...], ...] = (("INFO", "replication"), *_FULL[1:3])
_NOT_ASKED = Failed("not_asked", True)


class RegionNodes:
    """Dedicated links to one region's nodes.

    Call ``start`` after any fork. ``patience_sec`` extends the connection timeout, for callers that retry a poll with a
    longer deadline.
    """

    def __init__(
        self, nodes: Mapping[str, Address], access: RedisAccess, timeout_sec: float, patience_sec: float = 0
    ) -> None:
        self.names = tuple(nodes)
        self._timeout, self._username = timeout_sec, access.username
        self._links = Links(nodes, access, max(timeout_sec, patience_sec))

    def start(self) -> None:
        self._links.start()

    def stop(self) -> None:
        self._links.stop()

    def __enter__(self) -> RegionNodes:
        self.start()
        return self

    def __exit__(self, *_exception: object) -> None:
        self.stop()

    def poll(self, seconds: float = 0, brief: bool = False, compact: bool = False) -> PendingPoll:
        """Start polling all nodes without waiting, so that two regions can be polled in parallel.

        ``brief``: read only each node's role and guard. ``compact``: use the script.
        """
        return PendingPoll(self._links, seconds or self._timeout, brief, compact)

    def move(
        self,
        node: str,
        run_id: str,
        expected: Guard,
        new: Guard,
        confirm: bool,
        reason: str,
        history: int = 0,
        latest_ms: int = 0,
        offer: str = "",
    ) -> str:
        """Replace the guard, provided that the node is still the process ``run_id`` and its clock has not passed
        ``latest_ms`` (0: no limit).

        Returns '' on success, else the reason.
        """
        keys = [scripts.GUARD, scripts.PEERS, scripts.CP_STATE, scripts.LEASE_KEY, scripts.COLLECTOR_KEY]
        keys.append(scripts.HEARTBEAT)
        args = [*_guard_args(expected), *_guard_args(new), run_id, "1" if confirm else "", reason[:300], history or ""]
        args += [latest_ms or "", new.nodes, offer]
        [outcome] = self._links.run([(node, scripts.REGION_MOVE, keys, args)], self._timeout)
        if isinstance(outcome, Failed):
            return outcome.reason
        head, *rest = outcome.value
        if head == b"GUARD":
            return "" if Guard.from_fields(rest) == new else CHANGED
        return "" if head == b"OK" else LATE if head == b"LATE" else RESTARTED

    def vote(self, epoch: int, value: str) -> None:
        """Vote on a planned switchover, on all nodes. The next poll shows which vote each has recorded."""
        self._links.run([(n, scripts.REGION_VOTE, [scripts.GUARD], [epoch, value]) for n in self.names], self._timeout)

    def set_switch(self, guard: Guard, off: bool, term: int) -> bool:
        """Set the automatic failover switch of the node that has this guard. Returns whether it was done."""
        args = [*guard.expectation(guard.state), "off" if off else "on", term]
        [outcome] = self._links.run([(guard.node, scripts.REGION_SWITCH, [scripts.GUARD], args)], self._timeout)
        return isinstance(outcome, Answer) and outcome.value[0] == b"OK"

    def clients(self) -> dict[str, list[dict[str, str]] | None]:
        return list_clients(self._links, self._timeout)

    def leaseless_clients(self) -> dict[str, list[str] | None]:
        """Per node, the addresses of service processes that have no witness configured; None if it is unreachable."""
        return {n: None if clients is None else self._leaseless(clients) for n, clients in self.clients().items()}

    def _leaseless(self, clients: list[dict[str, str]]) -> list[str]:
        # Skip connections whose last command is AUTH: they have not set their client name yet.
        found = [c for c in clients if c["user"] == self._username and c["name"] != LEASED and c["cmd"] != "auth"]
        return sorted({client["addr"].rpartition(":")[0] for client in found})


def list_clients(links: Links, seconds: float) -> dict[str, list[dict[str, str]] | None]:
    """Each server's CLIENT LIST; None if it did not answer."""

    def parse(listing: bytes) -> list[dict[str, str]]:
        lines = listing.decode("utf-8", "replace").splitlines()
        return [dict(word.partition("=")[::2] for word in line.split()) for line in lines]

    outcomes = links.plain([(name, ("CLIENT", "LIST")) for name in links], seconds).wait()
    return {n: parse(o.value) if isinstance(o, Answer) else None for n, o in zip(links, outcomes, strict=True)}


def with_current_members(settings: NodeSettings) -> NodeSettings:
    """The settings without those CHANGING_NODES that have not joined yet or have already left."""
    if not settings.changing:
        return settings
    with RegionNodes(settings.nodes, settings.redis, max(2.0, settings.network_timeout_sec)) as nodes:
        guards = [status.guard for status in nodes.poll().wait().values()]
    return settings.only(counted(guards, nodes.names, settings.changing))


class PendingPoll:
    def __init__(self, links: Links, seconds: float, brief: bool, compact: bool) -> None:
        self._links, self._commands = links, _BRIEF if brief else _FULL
        self._deadline = deadline = time.monotonic() + seconds
        #: For each node, the callback of each command.
        self._callbacks: dict[str, list[Done]] = {name: [] for name in links}
        names = [name for name in links for _ in self._commands]
        self._pending: Gathering[Outcome] = Gathering(
            lambda name, done: self._callbacks[name].append(done), names, deadline, TIMED_OUT
        )
        keys = [scripts.GUARD] if brief else [scripts.GUARD, scripts.HEARTBEAT]
        for name, link in links.items():
            if compact:
                link.submit(script_command(scripts.REGION_POLL, keys, [], deadline, partial(self._unpack, name)))
            else:
                self._send_commands(name)

    def _send_commands(self, name: str) -> None:
        for command, done in zip(self._commands, self._callbacks[name], strict=True):
            self._links[name].submit(plain_command(command, self._deadline, done))

    def _unpack(self, name: str, outcome: Outcome) -> None:
        if isinstance(outcome, Answer):
            replies = map(Answer, outcome.value)
            for done in self._callbacks[name]:
                done(next(replies, _NOT_ASKED))
        elif outcome.reason in ("connect", "timeout", "reset"):
            for done in self._callbacks[name]:
                done(outcome)
        else:
            self._send_commands(name)

    def wait(self) -> dict[str, Status]:
        replies = iter(self._pending.wait())
        return {name: _status(*(next(replies) for _ in self._commands)) for name in self._links}


def _guard_args(guard: Guard) -> list[Any]:
    return [guard.state, guard.region, guard.node, guard.region_epoch, guard.membership_epoch, guard.incarnation]


def _status(
    info: Outcome,
    held: Outcome,
    heartbeat: Outcome = _NOT_ASKED,
    size: Outcome = _NOT_ASKED,
    clock: Outcome = _NOT_ASKED,
) -> Status:
    if isinstance(info, Failed):
        return Status(False, info.reason)
    info_fields = dict(ln.split(":", 1) for ln in info.value.decode("utf-8", "replace").splitlines() if ":" in ln)
    replica = info_fields.get("role") == "slave"
    fields = (
        [f.decode("utf-8", "replace") if f else "" for f in held.value]
        if isinstance(held, Answer)
        else [""] * len(_FIELDS)
    )
    reason = held.reason if isinstance(held, Failed) else ""
    if reason == "masterdown":
        reason = "masterdown: the replication link is down and the replica does not serve stale data"
    return Status(
        True,
        reason,
        "replica" if replica else "primary",
        info_fields.get("master_link_status", "down") if replica else "-",
        Guard.from_fields([*fields[:6], fields[16], fields[23]]),
        info_fields.get("run_id", ""),
        fields[6],
        fields[7],
        size.value if isinstance(size, Answer) else None,
        _number(info_fields.get("slave_repl_offset" if replica else "master_repl_offset")),
        _number(info_fields.get("slave_read_repl_offset")) if replica else None,
        _number(info_fields.get("master_link_down_since_seconds")) if replica else None,
        _number(heartbeat.value.decode()) if isinstance(heartbeat, Answer) and heartbeat.value else None,
        int(clock.value[0]) * 1000 + int(clock.value[1]) // 1000 if isinstance(clock, Answer) else None,
        _fault(info_fields),
        fields[8],
        _number(fields[9]),
        _number(fields[10]),
        restored_to=fields[11],
        history=_number(fields[12]) or 0,
        history_before=_number(fields[13]),
        promoted_epoch=_number(fields[14]),
        adopted_ms=_number(fields[15]),
        horizon_ms=_number(fields[20]) or 0,
        failover=fields[17],
        switchover=fields[18],
        replication_id=info_fields.get("master_replid", ""),
        no_lease=_period(fields[19]),
        verified=fields[21],
        damaged=bool(fields[22]),
        verifier=fields[24],
    )


def _period(text: str) -> tuple[int, int] | None:
    first, _, last = text.partition(" ")
    return (int(first), int(last)) if first.isdecimal() and last.isdecimal() else None


def _fault(info_fields: Mapping[str, str]) -> str:
    if info_fields.get("loading", "0") != "0":
        return "loading"
    if info_fields.get("master_sync_in_progress", "0") != "0":
        return "its initial sync is in progress"
    if info_fields.get("aof_last_write_status", "ok") != "ok":
        return "its append-only file cannot be written (disk full?)"
    limit = _number(info_fields.get("maxmemory")) or 0
    if limit and (_number(info_fields.get("used_memory")) or 0) >= limit:
        return "its memory is full (maxmemory)"
    return ""


def _number(text: str | None) -> int | None:
    try:
        return int(text) if text is not None else None
    except ValueError:
        return None
