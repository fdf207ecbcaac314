"""The command `holdfast members`: repair/membership.py on real nodes. Lines and exit codes are as `repair` has them."""

from __future__ import annotations

import secrets
import time
from collections.abc import Sequence
from functools import partial

from ..errors import SettingsError
from ..nodes.guard import Guard, fits, recorded
from ..settings import NodeSettings
from .command import Lines, RepairCommand, merge_all
from .driver import RepairNodes
from .membership import Change, Claim, Goal, members_of
from .merge_ap import ApMerge, Unread
from .plan import Code, Progress, Stopped, look, split, valid

#: After each move of the guards: a request that met one has ended before the next.
REST_SEC = 1.0


class MembersCommand(Change):
    """Raises SettingsError for nodes that a region cannot have."""

    def __init__(self, settings: NodeSettings, wanted: Sequence[str], without: Sequence[str]) -> None:
        goal = Goal(settings.region, tuple(settings.nodes), settings.changing, frozenset(wanted), frozenset(without))
        settings.refuse_unknown("members", [*wanted, *without])
        if len(goal.wanted) < 3 or len(goal.wanted) % 2 == 0:
            raise SettingsError("members: give 3, 5 or 7 nodes; an even number adds no fault tolerance")
        if not fits(recorded(goal.wanted), goal.names, goal.changing):
            raise SettingsError("members: only nodes in CHANGING_NODES may leave; runbooks/change_zones.yml sets it")
        if goal.without & goal.wanted:
            raise SettingsError("members: --without applies only to nodes that are leaving")
        super().__init__(goal)
        self._settings, self._lines, self._nodes = settings, Lines(), RepairNodes(settings)

    def run(self, check: bool) -> int:
        try:
            with self._nodes:
                self._run(check)
        except Stopped as why:
            self._lines.say("MEMBERS_STOPPED", code=why.code.name.lower(), why=str(why))
            return int(why.code)
        return int(Code.OK)

    def _run(self, check: bool) -> None:
        seen = self._nodes.drive(look(self.goal.asked))
        members = members_of(seen, self.goal)
        able = valid(seen, members, self.goal.region, frozenset())
        idle = [n for n in members if n in seen and n not in able]
        self._lines.say("MEMBERS_PLAN", now=members, heal=idle, steps=self.goal.way(members), check=check)
        if idle or split(able, members):
            code = RepairCommand(self._settings.only(members)).run(idle, False, None, check)
            if code:
                raise Stopped(Code(code), "some nodes are not voting and their repair failed; see holdfast health")
        if not check:
            self._nodes.drive(self.steps())
            self._lines.say("MEMBERS_FINISHED", nodes=sorted(self.goal.wanted))

    def fresh(self) -> str:
        return secrets.token_hex(16)

    def progress(self, node: str) -> Progress:
        return partial(self._lines.progress, node)

    def fill_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        merge_all(self._merge(node, guard), node, list(claim.guards), self._lines)

    def hand_over_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        for member, held in claim.guards.items():
            try:
                self._merge(member, held).take_over(node, guard, partial(self._lines.merged, member, node))
            except Unread as why:
                what = f"{node} may hold unreplicated AP writes, and they could not be copied to {member} ({why})"
                raise Stopped(Code.UNREACHABLE, f"{what}; keep it running and run this again") from None
        self._lines.say("MEMBERS_LEFT", node=node)

    def moved(self, members: tuple[str, ...], epoch: int) -> None:
        self._lines.say("MEMBERS_EPOCH", nodes=members, membership_epoch=epoch)
        time.sleep(REST_SEC)

    def _merge(self, node: str, guard: Guard) -> ApMerge:
        return ApMerge(self._nodes, node, guard, self._settings.max_clock_drift_ms)
