"""The `holdfast repair` command: finds non-voting nodes, repairs them and reports progress.

It prints JSON lines, or text on a terminal. ``plan.Code`` lists the exit codes.
"""

from __future__ import annotations

import json
import secrets
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from ..escaping import printable
from ..nodes.guard import Guard
from ..nodes.poll import RegionNodes
from ..nodes.status import Status, hidden, superseded_by
from ..settings import NodeSettings
from .driver import RepairNodes
from .heal import Healed, heal, raise_epoch_of_majority, readmit
from .last_resort import check_unfenced, heal_all, readmit_all
from .merge_ap import ApMerge, MergeFailed
from .plan import (
    Code,
    NodeState,
    Stopped,
    check_not_replaced,
    check_recorded,
    check_settled,
    inspect_nodes,
    majority,
    raise_interrupted,
    valid,
)
from .reconcile import repair_floors
from .verifier import finish_verification

PROGRESS_INTERVAL_SEC = 1.0
#: How many possibly deleted keys (repair/doubt.py) to print by name. The printed count includes all of them.
MAX_LISTED_KEYS = 20


class EventPrinter:
    """Prints events. Progress events are limited to one per second and phase."""

    def __init__(self) -> None:
        self._human = sys.stdout.isatty()
        self._last: tuple[str, str] = ("", "")
        self._at = 0.0

    def emit(self, event: str, **fields: Any) -> None:
        if self._human:
            shown = (
                f"{k} {printable(v) if isinstance(v, str) else v}" for k, v in fields.items()
            )  # only strings need escaping: a list's repr already escapes control characters
            text = f"{event.lower().replace('_', ' ')}: " + ", ".join(shown)
        else:
            text = json.dumps({"event": event, **fields})
        sys.stdout.write(text + "\n")
        sys.stdout.flush()

    def progress(self, node: str, phase: str, source: str, scanned: int, copied: int) -> None:
        now = time.monotonic()
        if (phase, source) != self._last or now - self._at >= PROGRESS_INTERVAL_SEC:
            self._last, self._at = (phase, source), now
            self.emit("REPAIR_PROGRESS", node=node, phase=phase, source=source, looked_at=scanned, copied=copied)

    def merged(self, node: str, origin: str, entries: int) -> None:
        self.progress(node, "ap", origin, entries, entries)


def merge_all(merge: ApMerge, target: str, origins: list[str], events: EventPrinter) -> None:
    """Merge the AP data of ``origins`` into a *recovering* node. Raises Stopped."""
    try:
        removed = merge.purge(origins)
        if removed:
            events.emit("REPAIR_AP_PURGED", node=target, entries=removed)
        for origin in origins:
            try:
                count = merge.merge(origin, partial(events.merged, target, origin))
                events.emit("REPAIR_AP_MERGED", node=target, origin=origin, entries=count)
            except MergeFailed as error:
                then = "the zone's `holdfast replicate` will merge it"
                events.emit("REPAIR_AP_LEFT", node=target, origin=origin, why=str(error), then=then)
        merge.settle()
    except MergeFailed as error:
        raise Stopped(Code.UNREACHABLE, f"{error}; run this again") from None


class RepairCommand:
    """Runs `holdfast repair`. ``hide`` pseudonymizes a key before it is printed (``Audit.hide``)."""

    def __init__(self, settings: NodeSettings, hide: Callable[[str], str] = str) -> None:
        self._hide = hide
        self._settings, self._names, self._region = settings, tuple(settings.nodes), settings.region
        self._events = EventPrinter()
        self._nodes = RepairNodes(settings)

    def run(self, requested: Sequence[str], suspect: bool, confirm: str | None, check: bool) -> int:
        """Repair the ``requested`` nodes, by default all non-voters.

        With ``suspect``, repair them even if they vote.
        """
        try:
            with self._nodes:
                self._run(tuple(requested), frozenset(requested) if suspect else frozenset(), confirm, check)
        except Stopped as error:
            self._events.emit("REPAIR_STOPPED", code=error.code.name.lower(), why=str(error))
            return int(error.code)
        return int(Code.OK)

    def _run(self, requested: tuple[str, ...], suspects: frozenset[str], confirm: str | None, check: bool) -> None:
        states = self._nodes.drive(inspect_nodes(self._names))
        check_recorded(states, self._names)
        check_settled(states, self._region)
        states = self._after_verification(states, suspects, check)
        absent = [n for n in self._names if n not in states]
        voters = valid(states, self._names, self._region, suspects)
        targets = [n for n in requested or self._names if n not in voters and (requested or n in states)]
        no_quorum = len(voters) < majority(self._names)
        self._events.emit(
            "REPAIR_PLAN",
            vote=sorted(voters),
            heal=targets,
            absent=absent,
            majority_can_vote=not no_quorum,
            interrupted_raise=raise_interrupted(voters, self._names),
            check=check,
        )
        if no_quorum:
            self._repair_without_quorum(states, absent, confirm, check, frozenset(voters))
            return
        check_not_replaced(states, [n for n in targets if n not in suspects])
        if check:
            return
        self._nodes.drive(repair_floors(states, voters))
        if raise_interrupted(voters, self._names):
            self._nodes.drive(raise_epoch_of_majority(self._names, self._region, suspects))
        for done, target in enumerate(targets):
            self._heal(target, suspects - set(targets[:done]), had_data=target in states and not states[target].empty)
        self._events.emit("REPAIR_FINISHED", healed=targets, absent=absent)

    def _after_verification(
        self, states: dict[str, NodeState], suspects: frozenset[str], check: bool
    ) -> dict[str, NodeState]:
        """Verify restarted nodes, and return the new states. A dry run only waits for verifications that are running.

        Runbooks check the quorum with a dry run before they stop a node, and must not fail over the previous restart.
        """
        waiting = [node for node, state in states.items() if state.unverified and node not in suspects]
        if running := [node for node in waiting if states[node].verifying]:
            sys.stderr.write(f"waiting for the verification of {', '.join(running)}\n")
        if waiting and not check:
            finish_verification(self._settings, without=suspects)
            return self._nodes.drive(inspect_nodes(self._names))
        while any(node in states and states[node].verifying for node in running):
            time.sleep(PROGRESS_INTERVAL_SEC)
            states = self._nodes.drive(inspect_nodes(self._names))
        return states

    def _heal(self, target: str, suspects: frozenset[str], had_data: bool) -> None:
        fresh = secrets.token_hex(16)
        healed = self._nodes.drive(
            heal(
                target, self._names, self._region, fresh, self._progress(target), suspects=suspects, overwrite=had_data
            )
        )
        self._merge_ap(target, healed.guard, self._nodes.drive(inspect_nodes(self._names)))
        guard = self._readmit(target, healed)
        self._events.emit(
            "REPAIR_MEMBER", node=target, membership_epoch=guard.membership_epoch, incarnation=guard.incarnation
        )

    def _readmit(self, target: str, healed: Healed) -> Guard:
        return self._nodes.drive(readmit(target, healed, self._names, self._region))

    def _merge_ap(self, target: str, guard: Guard, states: dict[str, NodeState]) -> None:
        merge = ApMerge(self._nodes, target, guard, self._settings.max_clock_drift_ms)
        merge_all(merge, target, [n for n in self._names if n != target and n in states], self._events)

    def _progress(self, target: str) -> Any:
        return lambda phase, source, scanned, copied: self._events.progress(target, phase, source, scanned, copied)

    def _peers(self) -> dict[str, Status]:
        """Poll the other region. Raises Stopped if a node there votes, or is still loading and might.

        Reopening this region at a higher epoch would then cause a split brain.
        """
        timeout = max(2.0, self._settings.network_timeout_sec)
        with RegionNodes(self._settings.peers, self._settings.redis, timeout) as peers:
            states = peers.poll().wait()
        epoch, peer = superseded_by(states, self._region)
        if epoch:
            raise Stopped(
                Code.FENCED,
                f"{peer} in the other region is active at region epoch {epoch}, so this region must not serve. If that "
                "region should not be active, fence it (holdfast region fence) and run this again",
            )
        unreadable = hidden(states)
        if unreadable:
            raise Stopped(
                Code.UNREACHABLE,
                "cannot tell whether reachable nodes in the other region are voting "
                f"({', '.join((f'{n}: {reason}' for n, reason in unreadable.items()))}): "
                "run this again when they are ready",
            )
        return states

    def _report_in_doubt(self, keys: list[str]) -> None:
        if keys:
            self._events.emit(
                "REPAIR_IN_DOUBT",
                count=len(keys),
                first=[self._hide(k) for k in keys[:MAX_LISTED_KEYS]],
                why="these old values exist on some nodes only and may have been deleted; they are kept",
                then="delete the keys that you know were deleted",
            )

    def _repair_without_quorum(
        self, states: dict[str, NodeState], absent: list[str], confirm: str | None, check: bool, intact: frozenset[str]
    ) -> None:
        check_unfenced(states)
        unseen = [n for n, s in self._peers().items() if not s.reachable]
        cost = f"without {', '.join(absent)}, which must be wiped before rejoining" if absent else "no node is down"
        if unseen:
            cost += f"; {', '.join(unseen)} in the other region is unreachable: make sure that it is not serving"
        if confirm is None or check:
            raise Stopped(
                Code.NO_MAJORITY,
                "no quorum of nodes with intact data is reachable. Start them or, if that is impossible, run this "
                f"again with --confirm {self._region}: the newest version of each key on any reachable node wins "
                f"({cost}), and acknowledged writes may be lost",
            )
        if confirm != self._region:
            raise Stopped(Code.NO_MAJORITY, f"--confirm {confirm}: this region is {self._region}; nothing was changed")
        self._events.emit("REPAIR_FROM_ALL", nodes=sorted(states), absent=absent)
        guards = self._nodes.drive(
            heal_all(
                self._names,
                self._region,
                lambda: secrets.token_hex(16),
                self._progress("all"),
                intact,
                self._report_in_doubt,
            )
        )
        for target, guard in guards.items():
            self._merge_ap(target, guard, {n: s for n, s in states.items() if n in guards})
        above = max((s.guard.region_epoch for s in self._peers().values() if s.guard is not None), default=0)
        members = self._nodes.drive(readmit_all(guards, above))
        for node, guard in members.items():
            self._events.emit(
                "REPAIR_MEMBER",
                node=node,
                membership_epoch=guard.membership_epoch,
                region_epoch=guard.region_epoch,
                incarnation=guard.incarnation,
            )
        self._events.emit(
            "REPAIR_FINISHED",
            healed=sorted(members),
            absent=absent,
            empty_before_return=[n for n in self._names if n not in members],
        )
