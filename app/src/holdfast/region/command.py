"""The command `holdfast region`: shows both regions, and fences, opens, promotes, adopts, settles, confirms this one.

One JSON object on standard output; standard error says in words what was refused or is left to do, and holds the audit
lines. Every command may be run again, also after a kill. Exit codes: ``Exit``.
"""

from __future__ import annotations

import http.client
import json
import re
import secrets
import sys
import time
from argparse import Namespace
from collections.abc import Callable, Sequence
from dataclasses import asdict, replace
from enum import IntEnum
from typing import Any

from ..errors import SettingsError
from ..nodes.guard import MEMBER, PROMOTED, VOTING, Guard, differing
from ..nodes.links import drive
from ..nodes.look import RegionNodes
from ..nodes.status import Status, Statuses, other_name, superseded_by, with_last_heartbeat
from ..repair.plan import Stopped
from ..settings import NodeSettings
from ..telemetry.audit import Audit
from . import lease, switchover
from .adoption import PutBack, adopt_plan, without_earlier_sets
from .auto_command import Auto, describe, on_terminal
from .fence import Fenced, await_copies, fence_region
from .opening import opening
from .promotion import Promotion, giving_up, marked_guard, promote_plan
from .serving import RegionRefused, check_above, fenced_at, left_below, to_unfence
from .settler import TELL_SEC, settle_region
from .status_json import document
from .watch import FOREIGN_METRIC, HEARTBEAT_METRIC, UNCHANGED_METRIC
from .witness import Witness

#: The whole time of one look at both regions, at least.
LOOK_SEC = 2.0
#: And of a second one, if a node of this region was too slow for it: a host that is busy is no reason to refuse.
PATIENCE_SEC = 6.0
#: Nothing is let serve by what was seen longer ago than that, by the node's own clock: this command may be suspended.
MOVE_WITHIN_MS = 10_000
CURE = (
    "check the log of each node named above (a full disk stops Redis), fix it and run this again; exclude a "
    f"permanently lost node with {giving_up('<node>')}"
)


class Exit(IntEnum):
    OK = 0
    USAGE = 2
    INCOMPLETE = 3
    REFUSED = 6


class RegionCommand:
    """``port``: of the instance in the same container, which may run. ``waited``: what ``lease.outwait`` returned."""

    def __init__(self, settings: NodeSettings, audit: Audit, port: int, waited: Statuses | None = None) -> None:
        self._port, self._waited = port, waited or {}
        self._settings, self._audit, self._region = settings, audit, settings.region
        self._given_up: Sequence[str] = ()
        timeout = max(LOOK_SEC, settings.network_timeout_sec)
        self._own = RegionNodes(settings.nodes, settings.redis, timeout, PATIENCE_SEC)
        self._peers = RegionNodes(settings.peers, settings.redis, timeout)
        self._witness = Witness(settings, timeout)
        self._failover = Auto(settings, self._own, self._peers, self._witness)

    def run(self, arguments: Namespace) -> int:
        self._given_up = getattr(arguments, "without", ())
        self._settings.refuse_unknown("--without", self._given_up)
        self._own.start()
        self._peers.start()
        self._witness.links.start()
        try:
            return getattr(self, f"_{arguments.action}")(arguments)  # type: ignore[no-any-return]
        except RegionRefused as why:
            return self._end(Exit.REFUSED, {}, f"{why}; nothing was changed")
        except Stopped as why:
            return self._end(Exit.INCOMPLETE, {"code": why.code.name.lower()}, str(why))
        finally:
            self._own.stop()
            self._peers.stop()
            self._witness.links.stop()

    def _look(self) -> tuple[dict[str, Status], dict[str, Status]]:
        asked, others = self._own.ask(), self._peers.ask()
        own, peers = asked.wait(), others.wait()
        if any(s.reason == "timeout" for n, s in own.items() if n not in self._given_up):
            own = self._own.ask(PATIENCE_SEC).wait()
        return own, peers

    def _status(self, _arguments: Namespace) -> int:
        own, peers, _epoch, foreign = self._look_and_remember()
        shown = document(self._settings, own, peers, foreign)
        return self._end(Exit.OK, shown, differing((s.guard for s in own.values()), self._settings.nodes))

    def _look_and_remember(self) -> tuple[dict[str, Status], dict[str, Status], int, int]:
        """Both regions, with what the running instance knows of copies whose link is down; the highest epoch that
        anybody shows; and the one at which that instance has seen the other region serve."""
        own, peers = self._look()
        epochs, foreign = [s.guard.region_epoch for s in (*own.values(), *peers.values()) if s.guard is not None], 0
        if peers:
            seen, unchanged, foreign = remembered(self._port)
            own = {n: with_last_heartbeat(s, seen.get(n), unchanged.get(n)) for n, s in own.items()}
        return own, peers, max([*epochs, foreign]), foreign

    def _close(self, epoch: int, reason: str) -> Fenced:
        def done(node: str) -> None:
            self._audit.record("REGION_FENCED", node=node, region_epoch=epoch, reason=reason)

        return fence_region(self._own, self._region, epoch, reason, done, _why_not)

    def _fence(self, arguments: Namespace) -> int:
        epoch, reason = arguments.epoch, arguments.reason
        if arguments.copies and not self._settings.peers:
            raise SettingsError("--copies waits for the other region's replicas, but PEER_NODES is empty")
        found = self._close(epoch, reason)
        told: dict[str, Any] = {"epoch": epoch, "fenced": found.fenced, "nodes": found.nodes}
        if found.left:
            left = ", ".join(found.left)
            return self._end(
                Exit.INCOMPLETE, told, f"not fenced: {left}; run this again, or make sure that it is unreachable"
            )
        if arguments.copies:
            told["copies_behind"] = behind = await_copies(self._peers, self._region, epoch, arguments.copies)
            if behind:
                why = (
                    f"fenced, but not replicated to the other region's {', '.join(behind)} within "
                    f"{arguments.copies:g} s"
                )
                return self._end(Exit.INCOMPLETE, told, f"{why}; holdfast region status shows which link is down")
        return self._end(Exit.OK, told)

    def _unfence(self, arguments: Namespace) -> int:
        told: dict[str, Any] = {"epoch": arguments.epoch}
        return self._end(*self._take_back(arguments.epoch, self._typed(arguments.confirm), told))

    def _take_back(
        self, epoch: int, confirmed: bool, told: dict[str, Any], other_lost: bool = False
    ) -> tuple[Exit, dict[str, Any], str]:
        """Lift the fence at ``epoch``. ``other_lost``: the operator has given up the target of a switchover."""
        own, peers = self._look()
        self._check_recorded(own)
        moves = to_unfence(own, peers, self._region, epoch, confirmed)
        if not other_lost:
            drive(switchover.cancel(own, peers, self._region), self._vote_or_poll)
        if self._move_all(own, moves, f"unfenced at {epoch}", "REGION_UNFENCED", told, quiet=True):
            return Exit.INCOMPLETE, told, "not all nodes are unfenced; run this again"
        own, _peers = self._look()
        low = left_below(own, self._region, epoch)
        told["nodes"] = {n: _state_and_epoch(s) for n, s in own.items()}
        if low:
            words = (
                f"{', '.join(low)}: missed the fence, or already had older data than the other nodes. It is at "
                f"region epoch {max(low.values())} and is not voting: wipe it, then run holdfast bootstrap and "
                f"holdfast repair {next(iter(low))}"
            )
            return Exit.INCOMPLETE, told, words
        return Exit.OK, told, ""

    def _vote_or_poll(self, step: object) -> Statuses | None:
        if not isinstance(step, switchover.Vote):
            return self._own.ask().wait()
        self._own.vote(step.epoch, step.value)
        return None

    def _open(self, arguments: Namespace) -> int:
        """Without --confirm: says how it would be done, and changes nothing."""
        own, peers, seen_epoch, foreign = self._look_and_remember()
        self._check_recorded(own)
        confirmed, without = self._typed(arguments.confirm), frozenset(arguments.without)
        other = self._settings.peer_region or other_name(self._region, peers) or "the other region"
        accepted = arguments.accept_data_loss
        plan = opening(self._region, own, other, peers, seen_epoch, without, accepted, foreign)
        too_late = switchover.too_late(own, peers, self._region)
        other_lost = bool(too_late and plan.unseen and accepted)
        if too_late and not other_lost:
            plan = replace(plan, refusal=too_late)
        told = asdict(plan)
        if plan.serves and confirmed:
            return self._end(Exit.OK, told, f"{self._region} is already active; nothing was changed")
        if plan.refusal:
            return self._end(Exit.REFUSED, told, f"{plan.refusal}; nothing was changed")
        if not confirmed:
            return self._end(
                Exit.OK, told, f"nothing was changed; to make {self._region} active, add --confirm {self._region}"
            )
        told["epoch"] = epoch = plan.epoch if plan.begun else arguments.epoch or plan.epoch
        if not plan.begun:
            found = self._close(epoch, arguments.reason)
            if found.left:
                told["nodes"] = found.nodes
                return self._end(Exit.INCOMPLETE, told, f"not fenced: {', '.join(found.left)}; run this again")
        try:
            code, told, words = self._take_back(epoch, confirmed, told, other_lost)
        except RegionRefused as why:
            return self._end(Exit.INCOMPLETE, told, f"{why}; {self._region} is fenced at {epoch} and is not serving")
        self._disarm_after_opening(confirmed)
        if without and code == Exit.OK and not self._settled(epoch):  # nobody else knows who was given up
            settle_region(self._settings, without, say=_complain)
        return self._end(code, told, words)

    def _confirm(self, arguments: Namespace) -> int:
        own, peers = self._look()
        self._check_recorded(own)
        if not self._typed(arguments.confirm):
            raise RegionRefused(f"add --confirm {self._region} if you know that the other region is not active")
        ahead, who = superseded_by(peers, self._region)
        if ahead >= arguments.epoch:
            raise RegionRefused(f"{who} in the other region is active at region epoch {ahead}")
        check_above(peers, self._region, arguments.epoch)
        held = {n: g for n, s in own.items() if (g := s.original(self._region, n)) is not None and g.state in VOTING}
        other = [n for n, g in held.items() if g.region_epoch != arguments.epoch]
        if other or not held:
            found = held[other[0]].region_epoch if other else "none"
            raise RegionRefused(f"--epoch {arguments.epoch} does not match the epoch of the eligible nodes ({found})")
        why = "confirmed by hand"
        return self._move_all(
            own, {n: (g, g) for n, g in held.items()}, why, "REGION_CONFIRMED", {"epoch": arguments.epoch}
        )

    def _promote(self, arguments: Namespace) -> int:
        epoch, without, grace = arguments.epoch, frozenset(arguments.without), self._settings.tombstone_grace_sec
        by_hand = not self._waited

        def plan(own: Statuses, peers: Statuses) -> Promotion:
            lease.check_detached(own, self._waited)
            return promote_plan(own, peers, without, self._region, epoch, grace)

        if arguments.claim:
            self._outwait(plan, epoch, without)
        code = self._let_serve(arguments, plan, "REGION_PROMOTED")
        if code == Exit.OK and by_hand and self._settings.witness:
            self._failover.run(lease.hand_over(self._region, epoch))
        return code

    def _outwait(self, plan: Callable[[Statuses, Statuses], Promotion], epoch: int, without: frozenset[str]) -> None:
        """Unless the old region is fenced, or the promotion is done."""
        own, peers = self._look()
        if plan(own, peers).done or len(fenced_at(peers, other_name(self._region, peers), epoch)) == len(own):
            return
        claim = self._failover.run(lease.claim(self._region, epoch, lease.OPERATOR, without=without))
        self._waited = self._failover.run(lease.outwait(claim, without))
        if not self._waited:
            raise RegionRefused("a node became a replica again or is unreachable; run this again")

    def _disarm_after_opening(self, confirmed: bool) -> None:
        """A region that an operator has just activated must not depend on a witness that may name the other one."""
        try:
            if self._settings.witness:
                self._failover.disarm(confirmed)
        except RegionRefused as why:
            _complain(f"cannot switch automatic failover off, so {self._region} needs a lease to serve: {why}")

    def _auto(self, arguments: Namespace) -> int:
        """On a terminal, `on` and `off` print a sentence instead of the JSON result and the audit line."""
        as_json = arguments.json or arguments.switch == "status" or not on_terminal()
        result: dict[str, Any] = {}
        try:
            if arguments.switch == "on":
                self._failover.arm()
                if as_json:
                    self._audit.record("FAILOVER_ARMED", region=self._region)
            elif arguments.switch == "off":
                confirmed = self._typed(arguments.confirm)
                result["changed"] = bool(self._failover.disarm(confirmed, arguments.if_new))
                if as_json and result["changed"]:
                    self._audit.record("FAILOVER_DISARMED", region=self._region, confirmed=confirmed)
        except RegionRefused as why:
            _complain(f"cannot switch automatic failover {arguments.switch}: {why}")
            return self._end(Exit.REFUSED, {}) if as_json else Exit.REFUSED
        if result.get("changed", True):
            result |= self._failover.status()
        if as_json:
            return self._end(Exit.OK, result)
        sys.stdout.write(describe(result) + "\n")
        return Exit.OK

    def _adopt(self, arguments: Namespace) -> int:
        epoch, without, grace = arguments.epoch, frozenset(arguments.without), self._settings.tombstone_grace_sec
        put_back, confirmed = PutBack(arguments.to or "", arguments.fenced_at or 0), self._typed(arguments.confirm)
        return self._let_serve(
            arguments,
            lambda own, peers: adopt_plan(own, peers, without, self._region, epoch, put_back, grace, confirmed),
            "REGION_ADOPTED",
            history=epoch,
        )

    def _check_recorded(self, own: Statuses) -> None:
        """Nothing is let serve that counts majorities of other nodes than were counted so far."""
        why = differing((s.guard for s in own.values()), self._settings.nodes)
        if why:
            raise RegionRefused(why)

    def _let_serve(
        self, arguments: Namespace, look_what: Callable[[Statuses, Statuses], Promotion], name: str, history: int = 0
    ) -> int:
        epoch, without = arguments.epoch, frozenset(arguments.without)
        own, peers = self._look()
        self._check_recorded(without_earlier_sets(own, without) if history else own)
        plan = look_what(own, peers)
        told = {"epoch": epoch, "without": sorted(without)}
        marks = {
            n: (g, marked_guard(self._region, n, epoch, secrets.token_hex(16), self._settings.nodes))
            for n, g in plan.mark.items()
        }
        if marks and self._move_all(own, marks, arguments.reason, "", told, quiet=True, history=history):
            return self._end(
                Exit.INCOMPLETE, told, f"nodes are marked recovering but none is promoted, so nothing serves; {CURE}"
            )
        if not plan.done:
            own, peers = self._look()
            try:
                plan = look_what(own, peers)
            except RegionRefused as why:
                if not marks:
                    raise
                return self._end(Exit.INCOMPLETE, told, f"{why}; the nodes are already marked recovering")
            if plan.mark:
                return self._end(Exit.INCOMPLETE, told, f"{', '.join(plan.mark)}: state changed; run this again")
            if self._settings.witness and not history:  # a promoted region needs no lease until it is armed
                term = lease.switch(own).term
                if failed := [n for n, g in plan.marked.items() if not self._own.set_switch(g, True, term)]:
                    return self._end(Exit.INCOMPLETE, told, f"{', '.join(failed)}: state changed; run this again")
            moves = {n: (g, replace(g, state=PROMOTED)) for n, g in plan.marked.items()}
            code = self._move_all(own, moves, arguments.reason, name, told, quiet=True)
            if code:
                return self._end(Exit.INCOMPLETE, told, f"not all nodes are promoted; {CURE}")
            if history:
                self._disarm_after_opening(arguments.confirm is not None)
        if without and not self._settled(epoch):  # nobody else knows who was given up
            settle_region(self._settings, without, say=_complain)
        own, _peers = self._look()
        return self._end(Exit.OK, told | {"nodes": {n: s.guard.state if s.guard else s.reason for n, s in own.items()}})

    def _settled(self, epoch: int) -> bool:
        own, _peers = self._look()
        held = [s.original(self._region, n) for n, s in own.items()]
        return any(g is not None and g.region_epoch == epoch and g.state == MEMBER for g in held)

    def _settle(self, arguments: Namespace) -> int:
        told = time.monotonic()

        def progress(_phase: str, source: str, looked: int, copied: int) -> None:
            nonlocal told
            if time.monotonic() - told >= TELL_SEC:
                told = time.monotonic()
                _complain(f"from {source}: {looked} keys scanned, {copied} copied")

        members = settle_region(self._settings, frozenset(arguments.without), progress, _complain)
        for node, guard in members.items():
            self._audit.record("REGION_SETTLED", node=node, region_epoch=guard.region_epoch, without=arguments.without)
        return self._end(Exit.OK, {"settled": sorted(members), "without": arguments.without})

    def _move_all(
        self,
        own: dict[str, Status],
        moves: dict[str, tuple[Guard, Guard]],
        reason: str,
        name: str,
        told: dict[str, Any],
        quiet: bool = False,
        history: int = 0,
    ) -> int:
        """Move these guards and stamp them as confirmed. Goes on after a failure: what is done counts."""
        failed = {}
        for node, (before, after) in moves.items():
            seen = own[node]
            latest = seen.clock_ms + MOVE_WITHIN_MS if seen.clock_ms is not None else 0
            problem = self._own.move(node, seen.run_id, before, after, True, reason, history, latest)
            if problem:
                failed[node] = problem
            elif name:
                self._audit.record(name, node=node, region_epoch=after.region_epoch, state=after.state, reason=reason)
        told["nodes"] = {n: failed.get(n, moves[n][1].state if n in moves else _why_not(s)) for n, s in own.items()}
        if failed:
            left = "; ".join(f"{n}: {why}" for n, why in failed.items())
            if not quiet:
                return self._end(Exit.INCOMPLETE, told, f"{left}; run this again")
            _complain(left)
            return Exit.INCOMPLETE
        return Exit.OK if quiet else self._end(Exit.OK, told)

    def _typed(self, name: str | None) -> bool:
        if name not in (None, self._region):
            raise RegionRefused(f"--confirm {name}: this region is {self._region}")
        return name is not None

    def _end(self, code: Exit, told: dict[str, Any], words: str = "") -> int:
        sys.stdout.write(json.dumps({"result": code.name.lower(), **told}) + "\n")
        if words:
            _complain(words)
        return int(code)


def remembered(port: int) -> tuple[dict[str, int], dict[str, float], int]:
    """What the running instance has seen (region/watch.py): each copy's last heartbeat in ms, for how many seconds, and
    the other region's highest epoch; nothing if none runs."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=1)
    try:
        connection.request("GET", "/metrics")
        text = connection.getresponse().read().decode("utf-8", "replace")
    except (OSError, http.client.HTTPException):
        return {}, {}, 0
    finally:
        connection.close()
    beats, unchanged = _per_node(text, HEARTBEAT_METRIC), _per_node(text, UNCHANGED_METRIC)
    foreign = re.search(rf"^{FOREIGN_METRIC} ([0-9.e+]+)$", text, re.M)
    return {n: round(sec * 1000) for n, sec in beats.items()}, unchanged, int(float(foreign[1])) if foreign else 0


def _per_node(text: str, metric: str) -> dict[str, float]:
    rows = re.findall(rf'^{metric}{{node="([^"]+)"}} ([0-9.e+-]+)$', text, re.M)
    return {node: float(number) for node, number in rows}


def _complain(words: str) -> None:
    sys.stderr.write(f"holdfast region: {words}\n")


def _why_not(status: Status) -> str:
    if not status.reachable:
        return f"unreachable: {status.reason}"
    return "replica" if status.role == "replica" else status.guard.state if status.guard else "no guard"


def _state_and_epoch(status: Status) -> str:
    guard = status.guard if status.primary else None
    return f"{guard.state} at {guard.region_epoch}" if guard else _why_not(status)
