"""A simulated node that must be verified after each start. It adds the verify_*.lua scripts to SimNode."""

from __future__ import annotations

import math
from dataclasses import replace

from holdfast.cp.contract import GuardMismatch, NotDone, Register, Store
from holdfast.cp.registers import EMPTY
from holdfast.nodes.guard import MEMBER, PROMOTED, RECOVERING
from holdfast.repair import verify_steps as steps
from holdfast.repair.plan import Done, Inspect, SwapGuard
from holdfast.repair.verify_steps import Entry, Found

from app.tests.simulation.nodes import SimNode

UNVERIFIED = NotDone("unverified", True)
FULL = NotDone("oom", True)


class DiskNode(SimNode):
    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.verified, self.reported = self.run_id, False
        self.accepted_floor = None
        #: The memory limit, and the most that it has held, in values.
        self.capacity, self.peak = math.inf, 0

    @property
    def used(self) -> int:
        return sum(held.value is not None for held in self.registers.values())

    @property
    def unverified(self) -> bool:
        member = self.guard is not None and self.guard.state == MEMBER
        return member and self.verified != self.run_id and "restarted nodes are trusted" not in self._controls

    def execute(self, request, process):
        if isinstance(request, Inspect):
            return replace(
                super().execute(request, process), unverified=self.unverified, accepted_floor=self.accepted_floor
            )
        if isinstance(request, SwapGuard):
            return self._move(request)
        if request.guard.must_be_verified and self.unverified and "only polls notice a restart" not in self._controls:
            return UNVERIFIED
        if not isinstance(request, steps.VerifyStep):
            return super().execute(request, process)
        if request.guard != self.guard:
            return GuardMismatch(self.guard)
        if getattr(request, "run_id", self.run_id) != self.run_id:
            return NotDone("changed", True)
        return self._verify(request) or Found([])

    def _register(self, ask):
        stores = isinstance(ask.request, Store) and ask.request.register.value is not None
        return FULL if stores and self.used >= self.capacity else super()._register(ask)

    def _move(self, move):
        if "join epochs not recorded" in self._controls:
            move = replace(move, new=replace(move.new, joined=()))
        before, reply = self.guard and self.guard.state, super()._move(move)
        if reply == Done():
            if move.new.state == RECOVERING or before == PROMOTED:
                self._set("verified", self.run_id)
                self._set("accepted_floor", None)
            if (before, move.new.state) == (RECOVERING, MEMBER):
                self.reported = False
        return reply

    def _verify(self, request):
        """Every Claim succeeds, because safety must not depend on the lease."""
        match request:
            case steps.Mark():
                self._mark(request)
            case steps.ReportDamage():
                self.reported = True
            case steps.ListKeys(_, _, cursor):
                keys, cursor = self._scan(cursor)
                return Found(sorted(keys), cursor)
            case steps.FindMissing(_, keys) if "missing keys not copied" not in self._controls:
                return Found([key for key in keys if self._entry(key) == Entry()])
            case steps.ReadEntries(_, keys, digests):
                entries = [self._entry(key) for key in keys[: self._events.random.randint(1, 4)]]
                return Found([self._digest(entry) for entry in entries] if digests else entries)
            case steps.Overwrite(_, _, rows, keep_room):
                return self._overwrite_all(rows, keep_room and "no room is kept" not in self._controls)
            case steps.ResetFloor(_, _, floor, batch) if "own floor kept" not in self._controls:
                self._set_collection((self._sound_floor(floor), batch if floor else self.collection[1], False))
        return None

    def _mark(self, mark: steps.Mark) -> None:
        epochs = {"region_epoch": mark.region_epoch, "membership_epoch": mark.membership_epoch}
        self._set("guard", replace(self.guard, **epochs, joined=mark.joined or self.guard.joined))
        self._set("verified", self.run_id if mark.trust else self.verified)
        if mark.trust == steps.VERIFIED or "accepted nodes are believed" in self._controls:
            self._set("accepted_floor", None)
        elif mark.trust and self.accepted_floor is None:
            self._set("accepted_floor", "" if self._damaged(self.collection[0]) else self.collection[0])

    def _overwrite_all(self, rows, keep_room: bool):
        skipped = []
        for key, seen, new in rows:
            grows = new.value and self.registers.get(key, EMPTY).value is None
            if grows and keep_room and self.used > 0.9 * self.capacity:
                skipped.append(key)
                self._events.count("skipped for lack of room")
            elif grows and self.used > 1.1 * self.capacity:
                return FULL
            else:
                self._overwrite(key, seen, new)
                self.peak = max(self.peak, self.used)
        return Found(skipped)

    def _entry(self, key: str) -> Entry:
        held, promise = self.registers.get(key), self.promises.get(key, "")
        return Entry(held.tag, held.kind, held.value, promise) if held else Entry(promise=promise)

    def _digest(self, entry: Entry) -> Entry | bytes:
        if self._damaged(entry.tag) or self._damaged(entry.promise):
            return b""
        return entry._replace(value=None) if "only tags are compared" in self._controls else entry

    def _overwrite(self, key: str, seen: str, new: Entry) -> None:
        held = self.registers.get(key, EMPTY)
        if "own promises kept" not in self._controls:
            self._promise(key, new.promise)
        if held.tag > new.tag and (held.tag != seen or "the highest tag wins" in self._controls):
            return
        self._events.count("discarded" if held.tag > new.tag else "caught up")
        self._undo.append(lambda: self._put(key, held))
        self._put(key, Register(new.tag, new.kind, new.value) if new.tag else EMPTY)

    def _set(self, name: str, value: object) -> None:
        before = getattr(self, name)
        self._undo.append(lambda: setattr(self, name, before))
        setattr(self, name, value)
