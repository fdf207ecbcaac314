"""A region for expiry_world.py. It runs each production procedure to completion in one step, on simulated nodes.

The other simulations interleave procedures message by message. Skipping that makes it cheap to simulate hours of
operation, with replicas and backups of different ages.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any

from holdfast import kinds
from holdfast.ap import collect as ap
from holdfast.ap import divergence
from holdfast.ap.positions import Position
from holdfast.cp import collect as cp
from holdfast.cp.ballot import Proposal
from holdfast.cp.contract import GuardedRequest, NotDone, Register
from holdfast.cp.proposer import Proposer
from holdfast.cp.registers import Decision, Operation, Write
from holdfast.nodes.guard import MEMBER, PROMOTED, Guard
from holdfast.nodes.horizon import Checkpoint
from holdfast.nodes.links import drive
from holdfast.region.compare import Entry
from holdfast.region.settle import settle
from holdfast.repair.heal import heal, readmit
from holdfast.settings import TOMBSTONE_GRACE_SEC
from holdfast.versions import VALUE, Tag, WriterIds, hlc_of, sealed

from app.tests.simulation.ap_node import ApNode, State, copied, kind
from app.tests.simulation.events import Events
from app.tests.simulation.nodes import SimNode

NAMES = ("a", "b", "c")
#: Keys with their tags or versions.
Rows = tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class Snapshot:
    """A copy of one node's data at the time ``at_ms``. It represents a replica or a backup."""

    at_ms: int
    guard: Guard
    cp: tuple[Any, ...]
    ap: State
    horizon_ms: int


class Region:
    def __init__(self, name: str, epoch: int, events: Events, controls: frozenset[str]) -> None:
        self.name, self.epoch, self.events, self.controls = name, epoch, events, controls
        self.cp = {n: SimNode(n, Guard(MEMBER, name, n, epoch, 1, f"first-{n}"), events, controls) for n in NAMES}
        self.ap = {n: ApNode(n, events) for n in NAMES}
        for node in NAMES:
            self.cp[node].clock = self.ap[node].clock = self.now
            self.ap[node].epoch = epoch
        self.up, self.writers = set(NAMES), WriterIds("0" * 16)
        self.horizon_ms = 0
        #: The name of a node that appears healthy but misses most CP requests, or "" for none.
        self.lossy = ""

    def now(self) -> int:
        return int(self.events.now)

    def members(self) -> dict[str, Guard]:
        return {n: self.cp[n].guard for n in NAMES if n in self.up}

    def snapshot(self, node: str) -> Snapshot:
        held = self.cp[node]
        return Snapshot(self.now(), held.guard, held.kept(), copied(self.ap[node].memory), self.horizon_ms)

    def held(self, mode: str, key: str) -> dict[str, Entry]:
        if mode == "cp":
            return {n: Entry(r.tag, r.kind) for n in NAMES if (r := self.cp[n].registers.get(key))}
        return {n: Entry(e[0], kind(e[1])) for n in NAMES if (e := self.ap[n].memory.values.get(key))}

    def floors(self) -> dict[str, str]:
        return {"cp": self.cp["a"].collection[0], "ap": self.ap["a"].memory.marks.floor}

    def _reached(self) -> list[str]:
        missed = len(self.up) == len(NAMES) and self.events.random.random() < 0.7
        reached = sorted(self.up - {self.lossy} if missed else self.up)
        return self.events.random.sample(reached, len(reached))

    def write(self, mode: str, key: str, ttl_ms: int | None) -> str:
        """Write the key in the given mode, and return the new version."""
        reached = self._reached()
        if mode == "ap":
            return self.ap[reached[0]].write(key, f"{self.now() + ttl_ms}@x" if ttl_ms else "x", (0, 0))[0]
        write = Write(NAMES, self.epoch, self.writers.next(), VALUE, b"x", self.now(), ttl_ms)
        return self._operate(key, write, reached).register.tag

    def propose(self, key: str, proposal: Proposal) -> None:
        reached, proposer = self._reached(), Proposer()
        proposer.queue.append(proposal)
        for _attempt in range(10):
            proposer.open_round()
            operation = proposer.begin(NAMES, self.epoch, 0, self.writers.next, self.now())
            proposer.conclude(self._operate(key, operation, reached))
            if proposal.result:
                return

    def _operate(self, key: str, operation: Operation, reached: list[str]) -> Decision:
        sends = [operation.start()]
        for send in sends:
            for node in (n for n in reached if n in send.to):
                reply = self.cp[node].execute(GuardedRequest(self.cp[node].guard, key, send.request_to(node)), "")
                sends += filter(None, [operation.on_reply(node, send.phase, reply)])
        operation.on_deadline()
        return operation.decision

    def _round(self, steps: list[Any]) -> list[Any]:
        return [self.cp[n].execute(step, "") if n in self.up else NotDone("down", True) for n, step in steps]

    def collect_cp(self, node: str, horizon: Checkpoint) -> int:
        """Collect expired CP keys, as cp/collector.py does, and return how many were removed."""
        old, unsealed = self.scan_cp(node, horizon.cp_ms)
        for key, proposal in drive(cp.expire(unsealed, self.members(), NAMES), self._round).items():
            self.propose(key, proposal)
        return drive(cp.collect(old, self.members(), NAMES, self.writers.next()), self._round).count

    def scan_cp(self, node: str, horizon_ms: int) -> tuple[Rows, Rows]:
        """Return the collectable tombstones and the unsealed expired keys, as cp_collect_scan.lua does.

        This world has no deletes, so every tombstone comes from an expired key.
        """
        gone = {k: r for k, r in self.cp[node].registers.items() if kinds.is_gone(r.kind, self.now())}
        unsealed = tuple((k, r.tag) for k, r in gone.items() if not self._sealed(r))
        old = tuple((k, r.tag) for k, r in gone.items() if self._sealed(r) and Tag.parse(r.tag).counter <= horizon_ms)
        return old, unsealed

    def _sealed(self, register: Register) -> bool:
        writer = Tag.parse(register.tag).writer
        return kinds.is_tombstone(register.kind) and (writer == sealed(writer) or "no seal" in self.controls)

    def scan_ap(self, node: str, horizon_hlc: str) -> Rows:
        """Return the expired values up to the horizon, as ap_collect_scan.lua does."""
        gone = ((k, v) for k, (v, x) in self.ap[node].memory.values.items() if kinds.is_gone(kind(x), self.now()))
        return tuple((k, v) for k, v in gone if hlc_of(v) <= horizon_hlc)

    def collect_ap(self, node: str, horizon: Checkpoint) -> int:
        rows = self.scan_ap(node, horizon.ap_hlc)
        grace_ms, expired = TOMBSTONE_GRACE_SEC * 1000, frozenset(dict(rows))
        steps = ap.collect(rows, self.members(), NAMES, grace_ms, expired=expired, horizon=horizon)
        return drive(steps, lambda wanted: [self._ap_step(self.ap[n], step) for n, step in wanted]).count

    def _ap_step(self, node: ApNode, step: ap.Step) -> ap.StepReply:
        incarnation = step.guard.incarnation
        if isinstance(step, ap.Inspect):
            return node.inspect(incarnation, step.keys)
        if isinstance(step, ap.Mark):
            return node.raise_mark(incarnation, step.mark, step.floor)
        if isinstance(step, ap.Drop):
            return node.drop(incarnation, step.mark, step.rows)
        node.apply(incarnation, "", "*", "", self.ap[step.source].lookup(step.keys))
        return ap.Done()

    def pull(self, node: str, origin: str) -> None:
        ours, theirs = self.ap[node], self.ap[origin].memory
        cursor = ours.positions().get(origin)
        if cursor and cursor.incarnation == theirs.incarnation:
            entries = [entry for entry in theirs.outbox if entry.sequence > cursor.sequence]
        else:
            entries = self.ap[origin].scan()[3]
        ours.apply(ours.memory.incarnation, origin, "*", "", entries)
        ours.memory.peers[origin] = str(Position(theirs.incarnation, theirs.sequence, self.now()))

    def anti_entropy(self, node: str, other: str) -> None:
        rows = self.ap[other].digest_rows(self.now(), 0)
        missing = divergence.missing(rows, self.ap[node].ranks(row[0].decode() for row in rows))
        entries = self.ap[other].lookup(entry.key.decode() for entry in missing)
        self.ap[node].apply(self.ap[node].memory.incarnation, other, "*", "", entries)

    def repair(self, node: str, backup: Snapshot | None = None) -> None:
        """Restore one node, if there is a ``backup``, and repair it."""
        fresh, careless = self.writers.next(), "repair keeps collected keys" in self.controls
        if backup:
            self.cp[node].restore(backup.cp, backup.guard)
            self.ap[node].replace(copied(backup.ap))
        healed = drive(heal(node, NAMES, self.name, fresh, lambda *_: None, take_floor=not careless), self._round)
        drive(readmit(node, healed, NAMES, self.name), self._round)
        self._merge_ap(node, fresh, purge=not careless)

    def _merge_ap(self, node: str, incarnation: str, purge: bool) -> None:
        target, marks = self.ap[node], ap.highest(n.memory.marks for n in self.ap.values())
        target.memory.incarnation, target.memory.peers = incarnation, {}
        if purge and target.memory.marks.before(marks):
            target.purge(incarnation, marks.floor, "", [])
        for origin in NAMES:
            if origin != node:
                self.pull(node, origin)
        target.settle(incarnation, marks)

    def promote(self, copies: dict[str, Snapshot]) -> None:
        """Start this region from snapshots of replicas or backups. A node without a snapshot starts empty.

        AP data is merged without a purge, so the result does not depend on the collection marks.
        """
        for name, node in self.cp.items():
            node.guard = replace(node.guard, state=PROMOTED)
            if copy := copies.get(name):
                node.restore(copy.cp, node.guard)
                self.ap[name].replace(copied(copy.ap))
                self.horizon_ms = max(self.horizon_ms, copy.horizon_ms)
            node.collection = (node.collection[0], node.guard.incarnation, False)
        drive(settle(NAMES, self.name, lambda *_: None), self._round)
        for name in NAMES * 2:
            self._merge_ap(name, self.cp[name].guard.incarnation, purge=False)

    def replicate(self, nodes: Iterable[str]) -> None:
        for node in nodes:
            for origin in sorted(self.up - {node}):
                self.pull(node, origin)
