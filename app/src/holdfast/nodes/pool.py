"""One process's view of its region's nodes: links, breakers, guards, and the monitor that updates them."""

from __future__ import annotations

import logging
import math
import queue
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple

from .. import ticks
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from . import scripts
from .breaker import Breaker, State
from .command import Answer, Command, Done, Failed, plain_command, script_command
from .group import Grouper
from .guard import VOTING, Guard, recorded, replica_of_another
from .guard_book import GuardBook
from .links import TIMED_OUT, Call, Links, gather
from .scripts import Script
from .trust import SLOW_SHARE, Trust, preferred
from .voting import counts_as_confirmed

#: How often the monitor wakes between polls while a breaker is open or forced, or another worker may force one.
BUSY_SEC = 0.1
#: How long a node is reported as full after it rejects a write for lack of memory.
REFUSED_SEC = 3.0
#: A write needs this much free memory on a node, plus twice its value, because Redis counts its buffers as used.
HEADROOM_BYTES = 65536
#: The errors with which a replica rejects scripts, when its replication link is up or down.
_REPLICA = ("readonly", "masterdown")


@dataclass(frozen=True, slots=True)
class Refused:
    """The node's guard differs from the expected one. ``guard`` is the actual guard, if any."""

    guard: Guard | None


class _Poll(NamedTuple):
    """The reply of guard_read.lua. Flags are 0 or 1."""

    guard: list[bytes]
    run_id: bytes
    confirmed_run_id: bytes
    full: int
    failover_off: int
    no_lease: int  # workers have reported having no witness lease
    unverified: int
    verified_ms: int  # its last verification or comparison, or 0
    damaged: int
    free_bytes: int  # below maxmemory, or -1 without a limit


#: The result of a guarded script: its reply without the leading OK, a guard refusal, or a failure.
Result = Answer | Refused | Failed


def interpret(outcome: Answer | Failed) -> Result:
    """A script's raw reply as a Result."""
    if isinstance(outcome, Failed):
        return outcome
    head = outcome.value[0]
    if head == b"OK":
        return Answer(outcome.value[1:])
    if head == b"GUARD":
        return Refused(Guard.from_fields(outcome.value[1:]))
    if head == b"LATE":
        return Failed("late", True)
    return outcome


def _memory_to_store(size: int) -> int:
    return HEADROOM_BYTES + 2 * size


class Nodes:
    """Sends commands to the region's nodes, and tracks their health and guards.

    ``notify(event name, fields)`` receives breaker changes for the audit log.
    """

    def __init__(
        self,
        settings: Settings,
        notify: Callable[[str, dict[str, Any]], None] = lambda _name, _fields: None,
    ) -> None:
        self._settings = settings
        self._notify = notify
        self._connect_metric: Callable[[str, bool], None] = lambda _node, _ok: None
        self.names = settings.node_names
        self.guards = GuardBook(settings.region, self.names, settings.changing)
        now = time.monotonic()
        self.breakers: dict[str, Breaker] = {}
        for name in self.names:
            self.breakers[name] = Breaker(
                settings.breaker_threshold,
                settings.breaker_window_sec,
                settings.breaker_probe_sec,
                now,
                self._breaker_changed(name),
            )
        # Overlap batches in CP mode only. An AP write stays queued while its node is slow, because an unsent write can
        # safely fall back to another node.
        overlap = settings.mode == "cp"
        self._links = Links(settings.nodes, settings.redis, settings.network_timeout_sec, self._note_connect, overlap)
        self.grouper = Grouper(self.submit)
        self._watchers = {name: partial(self._on_outcome, name) for name in self.names}
        self._checked: dict[str, float] = {}
        self._due: dict[str, float] = {}
        #: With two regions: the connection generation on which each node was seen confirmed (``_note_confirmed``).
        self._confirmed: dict[str, int] = {}
        self._silent: set[str] = set()
        #: How long each node's last poll took to succeed or fail.
        self.poll_sec = dict.fromkeys(self.names, 0.0)
        #: The nodes that were above their ``maxmemory`` at the monitor's last check.
        self.full: set[str] = set()
        #: The free bytes of the nodes that may be too full for the largest value.
        self.nearly_full: dict[str, int] = {}
        #: The nodes on which, at the last check, workers had reported having no witness lease (region/detection.py).
        self.no_lease: set[str] = set()
        #: At the last check: the nodes with damage, and the Unix time at which each node was verified or compared.
        self.damaged: set[str] = set()
        self.verified_at = dict.fromkeys(self.names, 0.0)
        self._trust, self._trust_lock = Trust(), threading.Lock()
        #: The monotonic time at which a guard last changed.
        self.changed_at = -math.inf
        self._refused = dict.fromkeys(self.names, float("-inf"))
        self._jobs: list[tuple[Callable[[], None], str]] = []
        self._jobs_due = 0.0
        self._stop, self._wake = threading.Event(), threading.Event()
        self._monitor = threading.Thread(target=self._watch, name="monitor", daemon=True)
        #: Called whenever the monitor wakes, with the monotonic time; must not block and must not raise.
        self.on_wake: Callable[[float], None] = lambda _now: None
        #: Whether ``on_wake`` must be called every ``BUSY_SEC`` even while all breakers are closed.
        self.keep_awake = False
        #: Called when a voter reports that automatic failover is off. The argument is the time at which the poll was
        #: sent (``ticks.boottime``).
        self.on_switch_off: Callable[[float], None] = lambda _sent: None

    def expose(self, metrics: Metrics) -> None:
        """Register connection, breaker and guard metrics. Call before ``start``, so that every connection counts."""

        def connected(node: str, ok: bool) -> None:
            metrics.connect_attempts.labels(node).inc()
            if not ok:
                metrics.connect_failures.labels(node).inc()

        self._connect_metric = connected
        metrics.worst_per_node(
            "circuit_breaker_state",
            "Circuit breaker state: 0 closed, 1 half-open, 2 open.",
            lambda: {n: float(b.state) for n, b in self.breakers.items()},
        )
        metrics.per_node(
            "node_voting",
            "1 if this instance counts the node as a voter.",
            lambda: {n: float(self._votes(n)) for n in self.guards.members()},
        )
        metrics.per_node(
            "node_damaged",
            "1 if damaged CP data has been found on the node since its last repair.",
            lambda: {n: float(n in self.damaged) for n in self.guards.members()},
        )
        metrics.per_node(
            "node_verified_timestamp_seconds",
            "When the node's CP data was last compared with a quorum of its peers; 0 if not since it started.",
            lambda: {n: self.verified_at[n] for n in self.guards.members()},
        )

    def _votes(self, node: str) -> bool:
        """Whether the node votes, and its region has not been superseded."""
        return node in self.guards.votes().voters and self.guards.usable(node) is not None

    def start(self) -> None:
        """Start the links and the monitor, and wait up to one network timeout for the first poll of every node."""
        self._links.start()
        self.grouper.start()
        polled = [name for name in self.names if self.breakers[name].allows()]
        for name in polled:
            self._check(name, trial=False)
        deadline = time.monotonic() + self._settings.network_timeout_sec
        while len(self._checked) < len(polled) and time.monotonic() < deadline:
            time.sleep(0.005)
        if len(self.guards.distrusted) > 1:  # the fallback needs a second poll
            self.refresh(self._settings.network_timeout_sec)
        self._monitor.start()

    def stop(self) -> None:
        self._stop.set()
        self._wake.set()
        self.grouper.stop()
        self._links.stop()

    def every_second(self, job: Callable[[], None], error_event: str = "MONITOR_ERROR") -> None:
        """Have the monitor call ``job`` now, with each poll, and whenever a guard changes.

        ``job`` must not block. What it sends shares the poll's round trip.
        """
        self._jobs.append((job, error_event))
        self._run_jobs_now()

    def _run_jobs_now(self) -> None:
        self._jobs_due = 0.0
        self._wake.set()

    def send(
        self,
        node: str,
        script: Script,
        keys: list[str],
        args: list[Any],
        deadline: float,
        done: Callable[[Result], None],
    ) -> Command:
        """Run a script without blocking. ``done`` is called once, immediately if the node's breaker is not closed."""
        command = script_command(script, keys, args, deadline, lambda outcome: done(interpret(outcome)))
        self.submit(node, command)
        return command

    def submit(self, node: str, command: Command) -> None:
        """Like ``send``, but passes on the raw reply."""
        if not self.breakers[node].allows():
            command.done(Failed("breaker_open", True))
            return
        link = self._links[node]
        if self._settings.peers:
            command.generation = link.generation
            if self._confirmed.get(node) != command.generation:
                command.done(Failed("unconfirmed", True))
                return
        command.watcher = self._watchers[node]
        link.submit(command)

    def get(self, node: str, key: str, done: Done) -> None:
        """Send a plain GET, without checking the guard. Replicas answer it, unlike guarded scripts. Never blocks."""
        deadline = time.monotonic() + self._settings.network_timeout_sec
        self._links[node].submit(plain_command(("GET", key), deadline, done))

    def _on_outcome(self, node: str, outcome: Answer | Failed, calls: int) -> None:
        """Update the node's breaker and known guard from a command's outcome."""
        reason = outcome.reason if isinstance(outcome, Failed) else None
        # A full node still serves reads, so OOM must not open its breaker.
        healthy = reason in (None, "oom", "reconnected", "unverified", *_REPLICA)
        self.breakers[node].record(healthy, time.monotonic(), reason, calls)
        if reason == "oom":
            self._refused[node] = time.monotonic()
            self.nearly_full[node] = 0  # until the next poll
        elif reason == "unverified":
            self._note_trust(node, True, -math.inf)
        elif reason in _REPLICA:
            self.learn(node, replica_of_another(node))
        elif isinstance(outcome, Answer) and outcome.value[0] == b"GUARD":
            self.learn(node, Guard.from_fields(outcome.value[1:]))

    def call(
        self,
        node: str,
        script: Script,
        keys: list[str],
        args: list[Any],
        deadline: float,
        screen: Callable[[Result], Result] | None = None,
    ) -> Result:
        """Ask one node and wait until ``deadline`` (seconds, monotonic). ``screen`` may replace the result as soon as
        it arrives."""
        results: queue.SimpleQueue[Result] = queue.SimpleQueue()
        self.send(
            node, script, keys, args, deadline, results.put if screen is None else lambda got: results.put(screen(got))
        )
        try:
            return results.get(timeout=max(0.001, deadline - time.monotonic()))
        except queue.Empty:
            return Failed("timeout", False)

    def run(self, calls: Iterable[Call], seconds: float) -> list[Result]:
        """Run scripts concurrently and return their results in call order."""
        deadline = time.monotonic() + seconds

        def send(call: Call, done: Callable[[Result], None]) -> None:
            self.send(*call, deadline, done)

        return gather(send, calls, deadline, TIMED_OUT)

    def refresh(self, seconds: float) -> None:
        """Poll the guard of every node whose breaker is closed, and wait up to ``seconds`` for the replies."""
        polled = [name for name in self.names if self.breakers[name].allows()]
        seen: queue.SimpleQueue[str] = queue.SimpleQueue()
        for name in polled:
            self._check(name, trial=False, then=seen.put)
        until = time.monotonic() + seconds
        for _name in polled:
            try:
                seen.get(timeout=max(0.001, until - time.monotonic()))
            except queue.Empty:
                return

    def learn(self, node: str, guard: Guard | None) -> None:
        if self.guards.learn(node, guard):
            self.changed_at = time.monotonic()
            self._run_jobs_now()
            state = guard.state if guard is not None else "none"
            level = logging.INFO if self.guards.is_ours(node, guard) else logging.WARNING
            event(
                LOG,
                level,
                "GUARD_SEEN",
                node=node,
                guard=state,
                region_epoch=guard.region_epoch if guard else None,
                membership_epoch=guard.membership_epoch if guard else None,
            )
            other_nodes = self.guards.differing()
            if other_nodes and guard is not None:
                event(LOG, logging.ERROR, "OTHER_NODES", node=node, why=other_nodes)
            if guard is not None and guard.node != node:
                event(
                    LOG,
                    logging.ERROR,
                    "NODE_MISMATCH",
                    node=node,
                    guard_of=guard.node,
                    cure="correct NODES: two names point to one server, or a name points to the wrong server",
                )

    def report_damage(self, node: str) -> None:
        """Record on ``node`` that a request found damage there, which raises an alert. Never blocks."""
        guard = self.guards.known(node)
        if guard is not None and node not in self.damaged:
            self.damaged.add(node)
            event(LOG, logging.ERROR, "NODE_DAMAGED", node=node, cure=f"holdfast repair {node} --suspect")
            deadline = time.monotonic() + self._settings.network_timeout_sec
            self.send(node, scripts.VERIFY_REPORT, [scripts.GUARD], [*guard.expectation()], deadline, lambda _: None)

    def checked_age(self, node: str) -> float:
        """Seconds since the node last answered the monitor; infinite if it never did."""
        return time.monotonic() - self._checked.get(node, float("-inf"))

    def answering(self, node: str) -> bool:
        """Whether the node answered the monitor's latest poll, that poll is recent, and its breaker is closed."""
        fresh = 2 * ticks.PERIOD_SEC + self._settings.network_timeout_sec
        return self.breakers[node].allows() and node not in self._silent and self.checked_age(node) < fresh

    def available(self) -> list[str]:
        """The members from which this process must form its quorums, whatever their epoch and verification."""
        book, members = self.guards, self.guards.members()
        answering = [n for n in members if self.answering(n) and book.is_ours(n, book.known(n))]
        if self._settings.mode != "cp":
            return answering
        slow = [n for n in answering if self.poll_sec[n] > self._settings.network_timeout_sec * SLOW_SHARE]
        return preferred(members, answering, {*slow, *self.short_of_memory()})

    def short_of_memory(self) -> list[str]:
        """The full nodes, and those that are just below their limit and have recently refused a write."""
        since = time.monotonic() - REFUSED_SEC
        return [name for name in self.names if name in self.full or self._refused[name] > since]

    def too_full_for(self, size: int) -> list[str]:
        """The nodes that would probably refuse a value of ``size`` bytes. They count as having refused a write."""
        full = [name for name in self.names if self.nearly_full.get(name, math.inf) < _memory_to_store(size)]
        self._refused.update(dict.fromkeys(full, time.monotonic()))
        return full

    def _note_free_memory(self, node: str, free: int) -> None:
        if 0 <= free < _memory_to_store(self._settings.max_value_bytes):
            self.nearly_full[node] = free
        else:
            self.nearly_full.pop(node, None)

    def guard_state(self, node: str) -> str:
        """Return the node's guard state in one word.

        One of: member, promoted, recovering, fenced, left, replica, unconfirmed, replaced, none (no guard), foreign
        (another node's or region's guard), or unknown (the node has never replied).
        """
        if node not in self._checked:
            return "unknown"
        guard = self.guards.known(node)
        if guard is None:
            return "none"
        if guard.state not in VOTING or self.guards.is_ours(node, guard):
            return guard.state
        if node in self.guards.replaced():
            return "replaced"
        ours = guard.region == self._settings.region and guard.node == node
        return "unconfirmed" if ours else "foreign"

    def _watch(self) -> None:
        """Poll each node's guard every second. While a breaker is open, make only its trial calls."""
        while not self._stop.is_set():
            now = time.monotonic()
            reached = now + ticks.SLACK_SEC
            for breaker in self.breakers.values():
                breaker.expire(now)
            self.on_wake(now)
            for name, breaker in self.breakers.items():
                if breaker.take_trial(now):
                    self._check(name, trial=True)
                elif breaker.allows() and reached >= self._due.get(name, 0):
                    self._check(name, trial=False)
            if reached >= self._jobs_due:
                self._jobs_due = ticks.after(now)
                self._run_jobs()
            busy = self.keep_awake or any(b.forced or not b.allows() for b in self.breakers.values())
            until = ticks.after(now, BUSY_SEC if busy else ticks.PERIOD_SEC)
            if self._wake.wait(max(0.0, until - time.monotonic())):
                self._wake.clear()

    def _run_jobs(self) -> None:
        for job, error_event in self._jobs:
            try:
                job()
            except Exception:
                LOG.exception(error_event)

    def _check(self, name: str, trial: bool, then: Callable[[str], None] = lambda _name: None) -> None:
        now, sent = time.monotonic(), ticks.boottime()
        self._due[name] = ticks.after(now)
        breaker = self.breakers[name]
        record = breaker.record_trial if trial else breaker.record

        def finish(outcome: Answer | Failed) -> None:
            done = time.monotonic()
            self.poll_sec[name] = done - now
            if isinstance(outcome, Failed) and outcome.reason not in _REPLICA:
                self._silent.add(name)
                record(False, done, outcome.reason)
            else:
                self._silent.discard(name)
                self._checked[name] = done
                if isinstance(outcome, Failed):  # a replica; keep polling it to notice its promotion
                    self.learn(name, replica_of_another(name))
                    self._note_trust(name, False, now)
                    self.damaged.discard(name)
                else:
                    self._note_poll(name, _Poll(*outcome.value[1:]), now, sent)
                record(True, done, None)
            self._review_trust()
            then(name)

        self._links[name].submit(
            script_command(scripts.GUARD_READ, [scripts.GUARD], [], now + self._settings.network_timeout_sec, finish)
        )

    def _note_poll(self, node: str, poll: _Poll, sent: float, sent_boottime: float) -> None:
        self._note_trust(node, bool(poll.unverified), sent)  # before its guard, which may be damaged
        self.verified_at[node] = poll.verified_ms / 1000
        (self.damaged.add if poll.damaged else self.damaged.discard)(node)
        self._note_confirmed(node, poll.run_id.decode(), poll.confirmed_run_id.decode(errors="replace"))
        guard = Guard.from_fields(poll.guard)
        self.learn(node, guard)
        if poll.failover_off and self.guards.is_ours(node, guard):
            self.on_switch_off(sent_boottime)
        self._record_membership(node)
        (self.full.add if poll.full else self.full.discard)(node)
        self._note_free_memory(node, poll.free_bytes)
        (self.no_lease.add if poll.no_lease else self.no_lease.discard)(node)

    def _record_membership(self, node: str) -> None:
        """Record the membership on a node that was unreachable when the others recorded it."""
        guard = self.guards.known(node)
        if guard is not None and not guard.nodes and self.guards.lacks_record(node):
            until = time.monotonic() + self._settings.network_timeout_sec
            args = [*guard.expectation(), recorded(self.guards.members())]
            self._links[node].submit(
                script_command(scripts.GUARD_RECORD, [scripts.GUARD], args, until, lambda _outcome: None)
            )

    def _note_trust(self, node: str, unverified: bool, sent: float) -> None:
        with self._trust_lock:
            restarted = self._trust.observe(node, unverified, sent, time.monotonic())
        if restarted:
            self._review_trust()
            self._due.clear()  # poll all nodes now
            self._wake.set()

    def _review_trust(self) -> None:
        """Update which unverified nodes may vote (nodes/trust.py)."""
        book, members = self.guards, self.guards.members()
        with self._trust_lock:
            distrusted = self._trust.distrusted(members, self.available(), time.monotonic())
            changed = book.distrust(distrusted, self._trust.fallback)
        if changed:
            self._run_jobs_now()
            level = logging.WARNING if book.fallback else logging.INFO
            event(LOG, level, "NODES_UNVERIFIED", excluded=sorted(distrusted), voting=sorted(book.fallback))

    def _note_confirmed(self, node: str, run_id: str, confirmed: str) -> None:
        """With two regions, a restarted node counts only once its new process has been confirmed.

        A restart breaks the connection, so a confirmation holds for the current connection, and ``send`` uses no other.
        Runs on the link's thread.
        """
        if not self._settings.peers:
            return
        counts = counts_as_confirmed(run_id, confirmed)
        if counts:
            self._confirmed[node] = self._links[node].generation
        else:
            self._confirmed.pop(node, None)
        if self.guards.hold_back(node, not counts):
            self._run_jobs_now()
            event(LOG, logging.INFO if counts else logging.WARNING, "GUARD_CONFIRMED", node=node, confirmed=counts)

    def _breaker_changed(self, node: str) -> Callable[[State, State, str | None], None]:
        def changed(old: State, new: State, reason: str | None) -> None:
            fields = {"node": node, "old": old.name, "new": new.name, "last_failure": reason}
            event(LOG, logging.WARNING if new is State.OPEN else logging.INFO, "BREAKER_CHANGE", **fields)
            self._notify("BREAKER_CHANGE", fields)
            self._wake.set()

        return changed

    def _note_connect(self, node: str, failure: str | None) -> None:
        self._connect_metric(node, failure is None)
        if failure is None:
            event(LOG, logging.INFO, "DB_CONNECTED", node=node)
            if self._settings.peers and self.breakers[node].allows():
                self._check(node, trial=False)  # the new connection is unusable until confirmed
        else:
            event(LOG, logging.WARNING, "DB_CONNECT_FAILURE", node=node, problem=failure[:300])
