"""The anti-entropy thread of `holdfast replicate`: finds and repairs divergence between the local node and the others.

Each cycle scans the local node in small pages, stores its digest there, and compares that with the other zones'
digests. Buckets that differ twice in a row are compared key by key, and newer entries are merged by last-writer-wins.
Each zone repairs only itself, so both directions converge. A restart, a guard change or a lost lease aborts the scan,
and the next cycle starts over.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from typing import Any

from ..nodes import scripts
from ..nodes.guard import Guard
from ..nodes.horizon import CLOSED, Horizon
from ..nodes.pool import Nodes
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from . import divergence
from .counters import VersionCollisions
from .divergence import Digest
from .merging import MergeAborted, Merger
from .positions import Position, parse_peers

#: The pause between pages, each of which costs Redis about a millisecond. The pause does not grow with a page's
#: duration, so that a busy machine does not slow the scan further.
REST_SEC = 0.005
KEEP_CYCLES = 8


class DivergenceCheck:
    """Runs checks while ``held`` (the zone's lease) is set, until ``stop`` is set."""

    def __init__(
        self,
        settings: Settings,
        nodes: Nodes,
        metrics: Metrics,
        horizon: Horizon,
        twins: VersionCollisions,
        lag_ms: int = divergence.LAG_MS,
    ) -> None:
        self._settings, self._nodes, self._local, self._lag = settings, nodes, settings.local_node, lag_ms
        self._period_ms = int(settings.divergence_check_sec * 1000)
        self._grace_ms = int(settings.tombstone_grace_sec * 1000)
        self._horizon, self._expiry_grace_ms = horizon, int(settings.expiry_grace_sec * 1000)
        self._merging = Merger(settings, nodes, twins.note, self._pause)
        self._others = tuple(n for n in nodes.names if n != self._local)
        self._stop, self._held = threading.Event(), threading.Event()
        self._last = self._took_ms = 0
        self._own: dict[int, Digest] = {}
        self._compared: dict[str, int] = dict.fromkeys(self._others, 0)
        self._suspects: dict[str, frozenset[int]] = {}
        label = {"node": self._others}
        self.checks = metrics.counter("ap_divergence_checks_total", "Anti-entropy checks against the node.", label)
        self.repaired = metrics.counter("ap_divergence_repaired_total", "Entries repaired from the node.", label)
        self._divergent = dict.fromkeys(self._others, 0.0)
        self._checked = dict.fromkeys(self._others, 0.0)
        metrics.per_node(
            "ap_divergent_buckets",
            f"Digest buckets (of {divergence.BUCKETS}) in which the last check found newer data on the node.",
            lambda: dict(self._divergent),
        )
        metrics.per_node(
            "ap_divergence_last_check_timestamp_seconds",
            "Time of the last anti-entropy check against the node; 0 if there was none.",
            lambda: dict(self._checked),
        )

    def run(self, held: threading.Event, stop: threading.Event) -> None:
        self._held, self._stop = held, stop
        idle_sec = 0.0
        while not stop.wait(idle_sec + min(1.0, self._period_ms / 4000)):
            idle_sec = self._round() if held.is_set() else 0.0

    def _round(self) -> float:
        """Build a digest if one is due, and compare it with the other nodes' digests.

        Return the seconds until the next cycle, or 0 if some comparison is still outstanding.
        """
        started = time.monotonic()
        try:
            guard, now, positions = self._read_status()
            self._build_digest(guard, now)
        except MergeAborted as error:
            event(LOG, 20, "DIVERGENCE_CHECK_PUT_OFF", node=self._local, why=str(error))
            return 0.0
        except Exception:
            LOG.exception("DIVERGENCE_ERROR")
            self._stop.wait(5.0)
            return 0.0
        for other in self._waiting():
            try:
                self._compare(other, guard, positions)
            except MergeAborted as error:
                event(LOG, 20, "DIVERGENCE_CHECK_PUT_OFF", node=other, why=str(error))
            except Exception:
                LOG.exception("DIVERGENCE_ERROR", extra={"fields": {"node": other}})
                self._stop.wait(5.0)
        left_sec = (self._period_ms - now % self._period_ms) / 1000 - (time.monotonic() - started)
        return 0.0 if self._waiting() else max(0.0, left_sec)

    def _waiting(self) -> list[str]:
        """The nodes with which the newest digest has not been compared."""
        return [n for n in self._others if self._compared[n] < max(self._own, default=0)]

    def _read_status(self) -> tuple[Guard, int, dict[str, Position]]:
        keys = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
        fields, now, _seq, _parked, _outbox, peers = self._merging.call(self._local, scripts.AP_STATUS, keys, [])
        return self._merging.admit(self._local, fields), int(now), parse_peers(peers)

    def _build_digest(self, guard: Guard, now_ms: int) -> None:
        """If a cycle is due, compute the local node's digest and store it on that node."""
        cycle = divergence.next_cycle(now_ms, self._period_ms, self._last, self._took_ms)
        if cycle is None:
            return
        started = time.monotonic()
        builder = divergence.DigestBuilder()
        if cycle < self._last:  # the clock was set back, so discard the digests of future cycles
            self._own, self._compared = {}, dict.fromkeys(self._others, 0)
        self._last = cycle
        for page in self._pages(self._local, guard, cycle, ""):
            builder.add(page)
        digest = builder.digest(guard.incarnation)
        oldest = cycle - KEEP_CYCLES
        args = [*guard.expectation(), cycle, digest.pack(), oldest]
        self._merging.call(self._local, scripts.AP_DIGEST_PUT, [scripts.GUARD, scripts.DIGESTS], args)
        self._own = {c: d for c, d in self._own.items() if c > oldest} | {cycle: digest}
        self._took_ms = int((time.monotonic() - started) * 1000)
        event(LOG, 10, "DIVERGENCE_DIGEST", cycle=cycle, entries=digest.entries, took_ms=self._took_ms)

    def _compare(self, other: str, ours: Guard, positions: dict[str, Position]) -> None:
        if not self._nodes.answering(other) or other not in self._nodes.guards.members():
            return
        fields, flat = self._merging.call(other, scripts.AP_DIGEST_GET, [scripts.GUARD, scripts.DIGESTS], [])
        guard = self._merging.admit(other, fields)
        if guard.region_epoch != ours.region_epoch:
            raise MergeAborted("the node is at a different region epoch")
        theirs = {int(c): Digest.unpack(d) for c, d in zip(flat[::2], flat[1::2], strict=True)}
        common = [c for c in self._own if theirs.get(c) is not None and c > self._compared[other]]
        if not common:
            return
        cycle = max(common)
        self._compared[other] = cycle
        mine, remote = self._own[cycle], theirs[cycle]
        if remote is None or remote.incarnation != guard.incarnation or mine.incarnation != ours.incarnation:
            self._suspects.pop(other, None)
            return
        differ = divergence.differing(mine, remote)
        confirmed = differ & self._suspects.get(other, frozenset())
        self._suspects[other] = differ
        self._divergent[other] = 0.0
        if confirmed:
            self._repair(other, guard, ours, cycle, confirmed, positions)
        self.checks.labels(other).inc()
        self._checked[other] = time.time()

    def _repair(
        self, other: str, guard: Guard, ours: Guard, cycle: int, buckets: frozenset[int], positions: dict[str, Position]
    ) -> None:
        cutoff = divergence.cutoff_ms(cycle, self._period_ms, self._lag)
        answering = {n: self._nodes.answering(n) for n in self._others}
        found: list[bytes] = []
        divergent: set[int] = set()
        for flat in self._pages(other, guard, cycle, divergence.wanted_flags(buckets)):
            rows = list(zip(flat[::4], flat[1::4], flat[2::4], flat[3::4], strict=True))
            if not rows:
                continue
            held = self._merging.read_entries(self._local, [r[0] for r in rows], values=False)
            for entry in divergence.missing(rows, list(zip(held[::2], held[1::2], strict=True))):
                if entry.twin or divergence.due(entry.version, self._local, cutoff, positions, answering, self._lag):
                    found.append(entry.key)
                    divergent.add(entry.bucket)
        if not found:
            return
        self._divergent[other] = float(len(divergent))
        event(LOG, 30, "DIVERGENCE_FOUND", node=other, buckets=len(divergent), entries=len(found), cycle=cycle)
        merged = self._merging.merge(self._local, ours, other, found)
        self.repaired.labels(other).inc(merged)
        event(LOG, 30, "DIVERGENCE_REPAIRED", node=other, entries=merged, cycle=cycle)

    def _pages(self, node: str, guard: Guard, cycle: int, wanted: str) -> Iterator[Any]:
        """Scan ``node``, pausing between pages. Raises MergeAborted if it restarts or its guard changes."""
        youngest = f"{max(0, divergence.cutoff_ms(cycle, self._period_ms, self._lag)):012x}"
        collected = f"{max(0, divergence.collected_ms(cycle, self._period_ms, self._grace_ms)):012x}"
        # While the horizon is closed, expired values are not collected early. Keep them in the digest for the whole
        # tombstone grace period then, so that it matches the digests that older releases compute.
        grace_ms = self._grace_ms if self._horizon(guard.region_epoch) == CLOSED else self._expiry_grace_ms
        ended = divergence.ended_ms(cycle, self._period_ms, grace_ms)
        expired = f"{max(0, divergence.collected_ms(cycle, self._period_ms, grace_ms)):012x}"
        cursor, run_id, keys = b"0", b"", 1
        while True:
            fields, cursor, page, server, hashed = self._merging.call(
                node, scripts.AP_DIGEST, [scripts.GUARD], [cursor, keys, youngest, wanted, collected, ended, expired]
            )
            keys = divergence.page_keys(keys, hashed)
            if self._merging.admit(node, fields) != guard or run_id not in (b"", server):
                raise MergeAborted("the node restarted or its guard changed during the scan")
            run_id = server
            yield page
            if cursor == b"0":
                return
            self._pause(REST_SEC)

    def _pause(self, seconds: float) -> None:
        if self._stop.wait(seconds) or not self._held.is_set():
            raise MergeAborted("stopping, or the lease was lost")
