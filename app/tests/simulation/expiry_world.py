"""Simulates hours of expiring writes with the default grace periods, while nodes and replicas lag and are restored.

After each garbage collection, scratch regions are built from the replicas and from backups. No overwritten value may
reappear in them. Some histories also fail over, and later compare the old region with the new one. Times are in ms.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from itertools import product

from holdfast import kinds
from holdfast.ap.positions import staleness, worst
from holdfast.cp.ballot import Proposal
from holdfast.nodes.horizon import CLOSED, LEASE_SUFFIX, Blocked, Checkpoint, Progress, advance, checkpoint
from holdfast.nodes.status import Status
from holdfast.region import compare
from holdfast.region.promotion import UnfitNodes, check_horizon
from holdfast.settings import EXPIRY_GRACE_SEC

from app.tests.simulation.ap_world import Result
from app.tests.simulation.events import Events
from app.tests.simulation.expiry_region import NAMES, Region, Snapshot

MINUTE = 60_000
STEP, STEPS, CALM_STEPS = 3 * MINUTE, 110, 45
#: The maximum age difference between backups that the recovery runbook merges.
RECOVERY = 15 * MINUTE
MODES, KEYS = ("cp", "ap"), tuple(f"k{number}" for number in range(30))
#: For each negative control: (a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "no seal": (0, 500),
    "AP lag ignored": (0, 500),
    "replicas ignored": (1, 500),
    "old region ignored": (1, 500),
    "grace below the recovery window": (0, 500),
    "old backups merged": (0, 500),
    "repair keeps collected keys": (2, 500),
}


class ExpiryWorld:
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        self.events = Events(seed, trace)
        self.events.now = 10**12
        self.random, self.controls = self.events.random, controls
        self.result = Result(faults=self.events.faults, seen=self.events.seen)
        #: The active faults: kind -> (affected node, end time).
        self.faults: dict[str, tuple[str, float]] = {}
        self.checkpoints: list[Checkpoint] = []
        #: Maps (mode, key) to (the last garbage-collected version, the time of that collection).
        self.collected: dict[tuple[str, str], tuple[str, float]] = {}
        #: The old region and the keys written since the failover. Used when the two regions are compared.
        self.old: Region | None = None
        self.written: set[tuple[str, str]] = set()
        self._activate(Region("west", 1, self.events, controls))

    def _activate(self, region: Region) -> None:
        self.region = region
        self.replicas = {n: region.snapshot(n) for n in NAMES}
        self.backups = {n: [copy] for n, copy in self.replicas.items()}

    def run(self) -> Result:
        for mode, key in product(MODES, KEYS):
            self.region.write(mode, key, None)
        lossy = self.random.choice(NAMES)
        failover = self.random.randrange(2 * STEPS)
        for step in range(STEPS + CALM_STEPS):
            self.events.now += STEP
            self.faults = {kind: f for kind, f in self.faults.items() if f[1] > self.events.now and step < STEPS}
            if step == failover < STEPS - 25:
                self._fail_over()
            elif self.old and step == failover + 25:
                self._compare()
            self.region.up, self.region.lossy = set(self._without("crash")), lossy if step < STEPS else ""
            if step < STEPS:
                self._disturb()
                self._use()
            self._replicate()
            self._collect()
            if self.result.problem:
                return self.result
        left = [key for key, held in self._newest(self.region).items() if kinds.is_gone(held.kind, self.region.now())]
        self.result.problem = f"never collected: {left}" if left and not self.controls else None
        return self.result

    def _without(self, *faults: str) -> list[str]:
        return [n for n in NAMES if all(self.faults.get(kind, ("",))[0] != n for kind in faults)]

    def _disturb(self) -> None:
        """Occasionally inject a fault. "partition" disconnects a replica; "lag" stops AP replication to a node."""
        kind, node = self.random.choice(("crash", "partition", "lag", "older data")), self.random.choice(NAMES)
        if self.random.random() > 0.08 or kind in self.faults:
            return
        if kind != "older data":
            self.events.fault(kind, node)
            self.faults[kind] = (node, self.events.now + self.random.choice((5, 20, 60)) * MINUTE)
        elif "crash" not in self.faults:
            self.events.fault(kind, node)
            self.region.repair(node, self.random.choice(self.backups[node]))
            self._check("repair", self.region, self.events.now)

    def _use(self) -> None:
        for mode in MODES:
            key, ttl = self.random.choice(KEYS), self.random.choice((None, None, MINUTE, MINUTE, 20 * MINUTE))
            self.events.note("write", mode, key, ttl, self.region.write(mode, key, ttl))
            self.written.add((mode, key))
            self.result.operations += 1
        self.region.propose(self.random.choice(KEYS), Proposal(None))

    def _replicate(self) -> None:
        self.region.replicate(pulling := self._without("crash", "lag"))
        if len(pulling) > 1 and self.random.random() < 0.2:
            self.region.anti_entropy(*self.random.sample(pulling, 2))
        self._copy()

    def _copy(self) -> None:
        for node in self._without("crash"):
            self.backups[node].append(self.region.snapshot(node))
        self.replicas |= {n: self.backups[n][-1] for n in self._without("crash", "partition")}

    def _horizon(self) -> Checkpoint:
        """Return the checkpoint up to which expired keys may be collected, as region/horizon_watch.py computes it."""
        region, now, nodes = self.region, self.region.now(), {}
        for name, guard in region.members().items():
            node = region.ap[name]
            lag = 0 if "AP lag ignored" in self.controls else worst(staleness(name, NAMES, node.positions(), now))
            nodes[name] = Progress(guard, now, LEASE_SUFFIX, "{:012x}{:04x}".format(*node.memory.hlc), lag)
        peers = {n: Status(True, role="replica", guard=c.guard, heartbeat_ms=c.at_ms) for n, c in self.replicas.items()}
        if self.old:
            peers = {n: Status(True, guard=node.guard) for n, node in self.old.cp.items()}
        if ("old region ignored" if self.old else "replicas ignored") in self.controls:
            peers = {}
        grace = RECOVERY // 3 if "grace below the recovery window" in self.controls else EXPIRY_GRACE_SEC * 1000
        with suppress(Blocked):
            horizon, self.checkpoints = advance(self.checkpoints, checkpoint(NAMES, nodes, peers), grace)
            region.horizon_ms = max(region.horizon_ms, horizon.at_ms)
            return horizon
        return CLOSED

    def _collect(self) -> None:
        region, horizon, node = self.region, self._horizon(), self.random.choice(sorted(self.region.up))
        before = self._newest(region)
        if not region.collect_cp(node, horizon) + region.collect_ap(node, horizon):
            return
        self.events.now += 1
        for key in sorted(before.keys() - self._newest(region).keys()):
            self.events.count(f"{key[0]} collection")
            self.events.note("collected", key, before[key])
            self.collected[key] = (before[key].written, self.events.now)
        self._copy()
        self._rehearse("promotion", self.replicas)
        recent = {n: next(c for c in self.backups[n] if c.at_ms >= region.now() - RECOVERY) for n in NAMES}
        self._rehearse("recovery", recent | {node: self.backups[node][-1]})
        # Also rebuild from backups of any age, which the runbook would not choose, unless check_horizon rejects them.
        copies = {n: self.random.choice(self.backups[n]) for n in NAMES}
        refused = frozenset() if "old backups merged" in self.controls else _refused(copies)
        self._rehearse("adoption", {n: copy for n, copy in copies.items() if n not in refused})

    def _rehearse(self, how: str, copies: dict[str, Snapshot]) -> None:
        """Build a scratch region from ``copies``, and check that no overwritten value reappears.

        This is slow, so it is usually skipped unless a copy has an older version of a collected key.
        """
        if not self.controls and _refused(copies):
            self.result.problem = f"the {how} is refused"
        held = [(("cp", k), register.tag) for copy in copies.values() for k, register in copy.cp[0].items()]
        held += [(("ap", k), entry[0]) for copy in copies.values() for k, entry in copy.ap.values.items()]
        as_of = max(copy.at_ms for copy in copies.values())
        collected = {key: version for key, (version, when) in self.collected.items() if when <= as_of}
        if self.random.random() < 0.05 or any(version < collected.get(key, "") for key, version in held):
            self._rebuild(how, copies)

    def _rebuild(self, how: str, copies: dict[str, Snapshot]) -> Region:
        region = Region("east", self.region.epoch + 1, self.events, self.controls)
        region.promote(copies)
        self._check(how, region, max(copy.at_ms for copy in copies.values()))
        return region

    def _check(self, how: str, region: Region, as_of: float) -> None:
        self.events.count(how)
        for key, (version, when) in self.collected.items():
            for held in sorted(region.held(*key).values(), key=lambda held: held.version)[-1:]:
                if when <= as_of and held.written < version and not kinds.is_gone(held.kind, region.now()):
                    self.result.problem = f"a replaced value is back after the {how}: {key} {held}"

    def _newest(self, region: Region) -> dict[tuple[str, str], compare.Entry]:
        held = {(mode, key): region.held(mode, key).values() for mode in MODES for key in KEYS}
        return {key: max(copies, key=lambda copy: copy.version) for key, copies in held.items() if copies}

    def _fail_over(self) -> None:
        for _unreplicated in range(6):
            self._use()
        self.old, self.written = self.region, set()
        self.serving = compare.ActiveRegion("east", 2, NAMES, {n: copy.at_ms for n, copy in self.replicas.items()}, 2)
        self._activate(self._rebuild("failover", self.replicas))

    def _compare(self) -> None:
        """Compare the old region with the new one, and check which writes would be replayed.

        A lost write must be replayed unless its key was written after the failover. An overwritten value must not be.
        """
        serving = replace(self.serving, floors=self.region.floors(), now_ms=self.region.now())
        for key, held in self._newest(self.old).items():
            verdict = compare.classify(key[0], self.old.held(*key), self.region.held(*key), serving).verdict
            if verdict == compare.CONFLICT and key not in self.written:
                self.result.problem = f"a lost write is not replayed: {key}"
            elif verdict == compare.SAFE and not kinds.is_gone(held.kind, serving.now_ms):
                self.events.count("replay")
                if held.written < self.collected.get(key, ("",))[0]:
                    self.result.problem = f"a replaced value is replayed: {key}"
        self.old = None
        self.replicas = {n: self.region.snapshot(n) for n in NAMES}


def _refused(copies: dict[str, Snapshot]) -> frozenset[str]:
    statuses = {n: Status(True, horizon_ms=copy.horizon_ms) for n, copy in copies.items()}
    try:
        check_horizon(statuses, {n: copy.at_ms for n, copy in copies.items()})
    except UnfitNodes as unfit:
        return unfit.nodes
    return frozenset()


def run(seed: int, controls: frozenset[str]) -> Result:
    return ExpiryWorld(seed, controls).run()
