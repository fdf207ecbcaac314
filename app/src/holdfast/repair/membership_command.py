"""The `holdfast members` command: runs repair/membership.py on real nodes. Output and exit codes match `repair`."""

from __future__ import annotations

import secrets
import time
from collections.abc import Sequence
from functools import partial

from ..errors import SettingsError
from ..nodes.guard import Guard, membership_matches, recorded
from ..settings import NodeSettings
from .command import EventPrinter, RepairCommand, merge_all
from .driver import RepairNodes
from .membership import Change, Claim, Goal, members_of
from .merge_ap import ApMerge, MergeFailed
from .plan import Code, Progress, Stopped, inspect_nodes, raise_interrupted, valid
from .verifier import finish_verification

#: The pause after each guard change, so that no client request is interrupted by two changes.
PAUSE_SEC = 1.0


class MembersCommand(Change):
    """Runs `holdfast members`. The constructor raises SettingsError if the requested membership is invalid."""

    def __init__(self, settings: NodeSettings, wanted: Sequence[str], without: Sequence[str]) -> None:
        goal = Goal(settings.region, tuple(settings.nodes), settings.changing, frozenset(wanted), frozenset(without))
        settings.refuse_unknown("members", [*wanted, *without])
        if len(goal.wanted) < 3 or len(goal.wanted) % 2 == 0:
            raise SettingsError("members: give 3, 5 or 7 nodes; an even number adds no fault tolerance")
        if not membership_matches(recorded(goal.wanted), goal.names, goal.changing):
            raise SettingsError("members: only nodes in CHANGING_NODES may leave; runbooks/change_zones.yml sets it")
        if goal.without & goal.wanted:
            raise SettingsError("members: --without applies only to nodes that are leaving")
        super().__init__(goal)
        self._settings, self._events, self._nodes = settings, EventPrinter(), RepairNodes(settings)

    def run(self, check: bool) -> int:
        try:
            with self._nodes:
                self._run(check)
        except Stopped as error:
            self._events.emit("MEMBERS_STOPPED", code=error.code.name.lower(), why=str(error))
            return int(error.code)
        return int(Code.OK)

    def _run(self, check: bool) -> None:
        states = self._nodes.drive(inspect_nodes(self.goal.required))
        members = members_of(states, self.goal)
        if not check and any(state.unverified for state in states.values()):
            finish_verification(self._settings.only(members), self.goal.without)
            states = self._nodes.drive(inspect_nodes(self.goal.required))
        voters = valid(states, members, self.goal.region, frozenset())
        non_voting = [n for n in members if n in states and n not in voters]
        self._events.emit(
            "MEMBERS_PLAN", now=members, heal=non_voting, steps=self.goal.transitions(members), check=check
        )
        if non_voting or raise_interrupted(voters, members):
            code = RepairCommand(self._settings.only(members)).run(non_voting, False, None, check)
            if code:
                raise Stopped(Code(code), "some nodes are not voting and their repair failed; see holdfast health")
        if not check:
            self._nodes.drive(self.steps())
            self._events.emit("MEMBERS_FINISHED", nodes=sorted(self.goal.wanted))

    def fresh(self) -> str:
        return secrets.token_hex(16)

    def progress(self, node: str) -> Progress:
        return partial(self._events.progress, node)

    def fill_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        merge_all(self._merge(node, guard), node, list(claim.guards), self._events)

    def hand_over_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        for member, member_guard in claim.guards.items():
            try:
                self._merge(member, member_guard).take_over(node, guard, partial(self._events.merged, member, node))
            except MergeFailed as error:
                message = f"{node} may hold unreplicated AP writes, and they could not be copied to {member} ({error})"
                raise Stopped(Code.UNREACHABLE, f"{message}; keep it running and run this again") from None
        self._events.emit("MEMBERS_LEFT", node=node)

    def moved(self, members: tuple[str, ...], epoch: int) -> None:
        self._events.emit("MEMBERS_EPOCH", nodes=members, membership_epoch=epoch)
        time.sleep(PAUSE_SEC)

    def _merge(self, node: str, guard: Guard) -> ApMerge:
        return ApMerge(self._nodes, node, guard, self._settings.max_clock_drift_ms)
