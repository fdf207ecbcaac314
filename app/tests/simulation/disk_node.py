"""A simulated node that must be verified after each start. It adds the verify_*.lua scripts to SimNode."""

from __future__ import annotations

from dataclasses import replace

from holdfast.cp.contract import GuardMismatch, NotDone, Register
from holdfast.cp.registers import EMPTY
from holdfast.nodes.guard import MEMBER, PROMOTED, RECOVERING
from holdfast.repair import verify_steps as steps
from holdfast.repair.plan import Done, Inspect, SwapGuard
from holdfast.repair.verify_steps import Entry, Found

from app.tests.simulation.nodes import SimNode

UNVERIFIED = NotDone("unverified", True)


class DiskNode(SimNode):
    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.verified, self.reported = self.run_id, False

    @property
    def unverified(self) -> bool:
        member = self.guard is not None and self.guard.state == MEMBER
        return member and self.verified != self.run_id and "restarted nodes are trusted" not in self._controls

    def execute(self, request, process):
        if isinstance(request, Inspect):
            return replace(super().execute(request, process), unverified=self.unverified)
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

    def _move(self, move):
        before, reply = self.guard and self.guard.state, super()._move(move)
        if reply == Done():
            if move.new.state == RECOVERING or before == PROMOTED:
                self._set("verified", self.run_id)
            if (before, move.new.state) == (RECOVERING, MEMBER):
                self.reported = False
        return reply

    def _verify(self, request):
        """Every Claim succeeds, because safety must not depend on the lease."""
        match request:
            case steps.Mark(_, _, region_epoch, membership_epoch, trust):
                self._set("guard", replace(self.guard, region_epoch=region_epoch, membership_epoch=membership_epoch))
                self._set("verified", self.run_id if trust else self.verified)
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
            case steps.Overwrite(_, _, rows):
                for row in rows:
                    self._overwrite(*row)
            case steps.ResetFloor(_, _, floor, batch) if "own floor kept" not in self._controls:
                self._set_collection((self._sound_floor(floor), batch if floor else self.collection[1], False))
        return None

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
