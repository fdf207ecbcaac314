"""The `holdfast region` command: shows both regions, and fences, opens, promotes, adopts, settles or confirms this one.

Standard output gets one JSON object. Standard error gets the audit lines, and explains refusals and remaining steps.
Every subcommand is safe to rerun, even after a kill. ``Exit`` lists the exit codes.
"""

from __future__ import annotations

import http.client
import json
import re
import secrets
import sys
import time
from argparse import Namespace
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, replace
from enum import IntEnum
from typing import Any

from ..errors import SettingsError
from ..nodes.guard import MEMBER, PROMOTED, VOTING, Guard, membership_mismatch
from ..nodes.links import drive
from ..nodes.poll import RegionNodes
from ..nodes.status import Status, Statuses, other_name, superseded_by, with_last_heartbeat
from ..repair.plan import Stopped
from ..settings import NodeSettings
from ..telemetry.audit import Audit
from . import lease, switchover
from .adoption import RestoreTarget, adopt_plan, nodes_to_check_membership
from .auto import AutoStatus
from .auto_command import Auto, describe, on_terminal
from .fence import FenceResult, await_replicas, fence_region
from .opening import opening
from .promotion import Promotion, exclude_option, marked_guard, promote_plan
from .serving import RegionRefused, check_above, fenced_at, left_below, to_unfence
from .settler import PROGRESS_INTERVAL_SEC, settle_region
from .status_json import document
from .watch import FOREIGN_METRIC, HEARTBEAT_METRIC, UNCHANGED_METRIC
from .witness import Witness

#: The minimum timeout for polling both regions.
POLL_TIMEOUT_SEC = 2.0
#: The timeout for polling this region again after a node timed out, so that a busy host does not cause a refusal.
RETRY_TIMEOUT_SEC = 6.0
#: A node rejects a guard change that arrives more than this long after the poll, by the node's clock. This keeps a
#: command that was suspended from acting on stale state.
MOVE_WITHIN_MS = 10_000
FIX = (
    "check the log of each node named above (a full disk stops Redis), fix it and run this again; exclude a "
    f"permanently lost node with {exclude_option('<node>')}"
)


class Exit(IntEnum):
    OK = 0
    USAGE = 2
    INCOMPLETE = 3
    REFUSED = 6


class RegionCommand:
    """Runs one subcommand of `holdfast region`.

    ``port``: the port of the app instance in this container, if one runs.
    ``waited``: the result of ``lease.await_expiry``, if the caller has already waited for the leases to expire.
    """

    def __init__(self, settings: NodeSettings, audit: Audit, port: int, waited: Statuses | None = None) -> None:
        self._port, self._waited = port, waited or {}
        self._settings, self._audit, self._region = settings, audit, settings.region
        self._excluded: Sequence[str] = ()
        timeout = max(POLL_TIMEOUT_SEC, settings.network_timeout_sec)
        self._own = RegionNodes(settings.nodes, settings.redis, timeout, RETRY_TIMEOUT_SEC)
        self._peers = RegionNodes(settings.peers, settings.redis, timeout)
        self._witness = Witness(settings, timeout)
        self._failover = Auto(settings, self._own, self._peers, self._witness)

    def run(self, arguments: Namespace) -> int:
        self._excluded = getattr(arguments, "without", ())
        self._settings.refuse_unknown("--without", self._excluded)
        self._own.start()
        self._peers.start()
        self._witness.links.start()
        try:
            return getattr(self, f"_{arguments.action}")(arguments)  # type: ignore[no-any-return]
        except RegionRefused as error:
            return self._finish(Exit.REFUSED, {}, f"{error}; nothing was changed")
        except Stopped as error:
            return self._finish(Exit.INCOMPLETE, {"code": error.code.name.lower()}, str(error))
        finally:
            self._own.stop()
            self._peers.stop()
            self._witness.links.stop()

    def _poll(self) -> tuple[dict[str, Status], dict[str, Status]]:
        own_poll, peer_poll = self._own.poll(), self._peers.poll()
        own, peers = own_poll.wait(), peer_poll.wait()
        if any(s.reason == "timeout" for n, s in own.items() if n not in self._excluded):
            own = self._own.poll(RETRY_TIMEOUT_SEC).wait()
        return own, peers

    def _status(self, _arguments: Namespace) -> int:
        own, peers, _epoch, foreign = self._poll_with_observations()
        status = document(self._settings, own, peers, foreign)
        return self._finish(Exit.OK, status, membership_mismatch((s.guard for s in own.values()), self._settings.nodes))

    def _poll_with_observations(self) -> tuple[dict[str, Status], dict[str, Status], int, int]:
        """Poll both regions, filling in the last heartbeat of disconnected replicas from the local app instance.

        Return (own nodes, peers, highest known epoch, epoch at which the app instance saw the other region active).
        """
        own, peers = self._poll()
        epochs, foreign = [s.guard.region_epoch for s in (*own.values(), *peers.values()) if s.guard is not None], 0
        if peers:
            seen, unchanged, foreign = instance_observations(self._port)
            own = {n: with_last_heartbeat(s, seen.get(n), unchanged.get(n)) for n, s in own.items()}
        return own, peers, max([*epochs, foreign]), foreign

    def _fence_nodes(self, epoch: int, reason: str) -> FenceResult:
        def done(node: str) -> None:
            self._audit.record("REGION_FENCED", node=node, region_epoch=epoch, reason=reason)

        return fence_region(self._own, self._region, epoch, reason, done, _describe_state)

    def _fence(self, arguments: Namespace) -> int:
        epoch, reason = arguments.epoch, arguments.reason
        if arguments.copies and not self._settings.peers:
            raise SettingsError("--wait-for-replicas needs another region, but PEER_NODES is empty")
        outcome = self._fence_nodes(epoch, reason)
        result: dict[str, Any] = {"epoch": epoch, "fenced": outcome.fenced, "nodes": outcome.nodes}
        if outcome.left:
            left = ", ".join(outcome.left)
            return self._finish(
                Exit.INCOMPLETE, result, f"not fenced: {left}; run this again, or make sure that it is unreachable"
            )
        if arguments.copies:
            result["copies_behind"] = behind = await_replicas(self._peers, self._region, epoch, arguments.copies)
            if behind:
                message = (
                    f"fenced, but not replicated to the other region's {', '.join(behind)} within "
                    f"{arguments.copies:g} s"
                )
                return self._finish(
                    Exit.INCOMPLETE, result, f"{message}; holdfast region status shows which link is down"
                )
        return self._finish(Exit.OK, result)

    def _unfence(self, arguments: Namespace) -> int:
        result: dict[str, Any] = {"epoch": arguments.epoch}
        return self._finish(*self._lift_fence(arguments.epoch, self._is_confirmed(arguments.confirm), result))

    def _lift_fence(
        self, epoch: int, confirmed: bool, result: dict[str, Any], other_lost: bool = False
    ) -> tuple[Exit, dict[str, Any], str]:
        """Lift the fence at ``epoch``, after cancelling any pending switchover.

        ``other_lost``: skip the cancellation, because the operator has declared the switchover's target region lost.
        """
        own, peers = self._poll()
        self._check_recorded(own)
        moves = to_unfence(own, peers, self._region, epoch, confirmed)
        if not other_lost:
            drive(switchover.cancel(own, peers, self._region), self._vote_or_poll)
        if self._move_all(own, moves, f"unfenced at {epoch}", "REGION_UNFENCED", result, quiet=True):
            return Exit.INCOMPLETE, result, "not all nodes are unfenced; run this again"
        own, _peers = self._poll()
        low = left_below(own, self._region, epoch)
        result["nodes"] = {n: _state_and_epoch(s) for n, s in own.items()}
        if low:
            message = (
                f"{', '.join(low)}: missed the fence, or already had older data than the other nodes. It is at "
                f"region epoch {max(low.values())} and is not voting: wipe it, then run holdfast bootstrap and "
                f"holdfast repair {next(iter(low))}"
            )
            return Exit.INCOMPLETE, result, message
        return Exit.OK, result, ""

    def _vote_or_poll(self, step: object) -> Statuses | None:
        if not isinstance(step, switchover.Vote):
            return self._own.poll().wait()
        self._own.vote(step.epoch, step.value)
        return None

    def _open(self, arguments: Namespace) -> int:
        """Activate this region. Without --confirm, only print the plan."""
        own, peers, seen_epoch, foreign = self._poll_with_observations()
        self._check_recorded(own)
        confirmed, without = self._is_confirmed(arguments.confirm), frozenset(arguments.without)
        other = self._settings.peer_region or other_name(self._region, peers) or "the other region"
        accepted = arguments.accept_data_loss
        plan = opening(self._region, own, other, peers, seen_epoch, without, accepted, foreign)
        too_late = switchover.too_late(own, peers, self._region)
        other_lost = bool(too_late and plan.unseen and accepted)
        if too_late and not other_lost:
            plan = replace(plan, refusal=too_late)
        result = asdict(plan)
        if plan.serves and confirmed:
            return self._finish(Exit.OK, result, f"{self._region} is already active; nothing was changed")
        if plan.refusal:
            return self._finish(Exit.REFUSED, result, f"{plan.refusal}; nothing was changed")
        if not confirmed:
            return self._finish(
                Exit.OK, result, f"nothing was changed; to make {self._region} active, add --confirm {self._region}"
            )
        result["epoch"] = epoch = plan.epoch if plan.begun else arguments.epoch or plan.epoch
        if not plan.begun:
            outcome = self._fence_nodes(epoch, arguments.reason)
            if outcome.left:
                result["nodes"] = outcome.nodes
                return self._finish(Exit.INCOMPLETE, result, f"not fenced: {', '.join(outcome.left)}; run this again")
        try:
            code, result, message = self._lift_fence(epoch, confirmed, result, other_lost)
        except RegionRefused as error:
            return self._finish(
                Exit.INCOMPLETE, result, f"{error}; {self._region} is fenced at {epoch} and is not serving"
            )
        self._disarm_after_opening(confirmed)
        # Settle here, because the background settler does not know which nodes were excluded.
        if without and code == Exit.OK and not self._settled(epoch):
            settle_region(self._settings, without, log=_warn)
        return self._finish(code, result, message)

    def _confirm(self, arguments: Namespace) -> int:
        own, peers = self._poll()
        self._check_recorded(own)
        if not self._is_confirmed(arguments.confirm):
            raise RegionRefused(f"add --confirm {self._region} if you know that the other region is not active")
        ahead, peer = superseded_by(peers, self._region)
        if ahead >= arguments.epoch:
            raise RegionRefused(f"{peer} in the other region is active at region epoch {ahead}")
        check_above(peers, self._region, arguments.epoch)
        guards = {n: g for n, s in own.items() if (g := s.own_guard(self._region, n)) is not None and g.state in VOTING}
        other = [n for n, g in guards.items() if g.region_epoch != arguments.epoch]
        if other or not guards:
            actual = guards[other[0]].region_epoch if other else "none"
            raise RegionRefused(f"--epoch {arguments.epoch} does not match the epoch of the eligible nodes ({actual})")
        reason = "confirmed by hand"
        return self._move_all(
            own, {n: (g, g) for n, g in guards.items()}, reason, "REGION_CONFIRMED", {"epoch": arguments.epoch}
        )

    def _promote(self, arguments: Namespace) -> int:
        epoch, without, grace = arguments.epoch, frozenset(arguments.without), self._settings.tombstone_grace_sec
        manual = not self._waited

        def plan(own: Statuses, peers: Statuses) -> Promotion:
            lease.check_detached(own, self._waited)
            return promote_plan(own, peers, without, self._region, epoch, grace)

        if arguments.claim:
            self._outwait(plan, epoch, without)
        code = self._activate(arguments, plan, "REGION_PROMOTED")
        if code == Exit.OK and manual and self._settings.witness:
            self._failover.run(lease.hand_over(self._region, epoch))
        return code

    def _outwait(self, plan: Callable[[Statuses, Statuses], Promotion], epoch: int, without: frozenset[str]) -> None:
        """Claim the witness and wait for the old region's leases to expire.

        Do nothing if the old region is fully fenced or the promotion is already done.
        """
        own, peers = self._poll()
        if plan(own, peers).done or len(fenced_at(peers, other_name(self._region, peers), epoch)) == len(own):
            return
        claim = self._failover.run(lease.claim(self._region, epoch, lease.OPERATOR, without=without))
        self._waited = self._failover.run(lease.await_expiry(claim, without))
        if not self._waited:
            raise RegionRefused("a node became a replica again or is unreachable; run this again")

    def _disarm_after_opening(self, confirmed: bool) -> None:
        """Disarm automatic failover after an operator activates this region: the witness may name the other region."""
        try:
            if self._settings.witness:
                self._failover.disarm(confirmed)
        except RegionRefused as error:
            _warn(f"cannot switch automatic failover off, so {self._region} needs a lease to serve: {error}")

    def _auto(self, arguments: Namespace) -> int:
        """Run `region auto`. On a terminal, `on` and `off` print a sentence instead of JSON and an audit line."""
        as_json = arguments.json or arguments.switch == "status" or not on_terminal()
        result: AutoStatus = {}
        try:
            if arguments.switch == "on":
                self._failover.arm()
                if as_json:
                    self._audit.record("FAILOVER_ARMED", region=self._region)
            elif arguments.switch == "off":
                confirmed = self._is_confirmed(arguments.confirm)
                result["changed"] = bool(self._failover.disarm(confirmed, arguments.if_new))
                if as_json and result["changed"]:
                    self._audit.record("FAILOVER_DISARMED", region=self._region, confirmed=confirmed)
        except RegionRefused as error:
            _warn(f"cannot switch automatic failover {arguments.switch}: {error}")
            return self._finish(Exit.REFUSED, {}) if as_json else Exit.REFUSED
        if result.get("changed", True):
            result |= self._failover.status()
        if as_json:
            return self._finish(Exit.OK, result)
        sys.stdout.write(describe(result) + "\n")
        return Exit.OK

    def _adopt(self, arguments: Namespace) -> int:
        epoch, without, grace = arguments.epoch, frozenset(arguments.without), self._settings.tombstone_grace_sec
        target, confirmed = (
            RestoreTarget(arguments.to or "", arguments.fenced_at or 0),
            self._is_confirmed(arguments.confirm),
        )
        return self._activate(
            arguments,
            lambda own, peers: adopt_plan(own, peers, without, self._region, epoch, target, grace, confirmed),
            "REGION_ADOPTED",
            history=epoch,
        )

    def _check_recorded(self, own: Statuses) -> None:
        """Refuse if NODES differs from the recorded membership, because old and new quorums might not intersect."""
        reason = membership_mismatch((s.guard for s in own.values()), self._settings.nodes)
        if reason:
            raise RegionRefused(reason)

    def _activate(
        self, arguments: Namespace, make_plan: Callable[[Statuses, Statuses], Promotion], name: str, history: int = 0
    ) -> int:
        epoch, without = arguments.epoch, frozenset(arguments.without)
        own, peers = self._poll()
        self._check_recorded(nodes_to_check_membership(own, without) if history else own)
        plan = make_plan(own, peers)
        result = {"epoch": epoch, "without": sorted(without)}
        marks = {
            n: (g, marked_guard(self._region, n, epoch, secrets.token_hex(16), self._settings.nodes))
            for n, g in plan.mark.items()
        }
        if marks and self._move_all(own, marks, arguments.reason, "", result, quiet=True, history=history):
            return self._finish(
                Exit.INCOMPLETE, result, f"nodes are marked recovering but none is promoted, so nothing serves; {FIX}"
            )
        if not plan.done:
            own, peers = self._poll()
            try:
                plan = make_plan(own, peers)
            except RegionRefused as error:
                if not marks:
                    raise
                return self._finish(Exit.INCOMPLETE, result, f"{error}; the nodes are already marked recovering")
            if plan.mark:
                return self._finish(Exit.INCOMPLETE, result, f"{', '.join(plan.mark)}: state changed; run this again")
            # Switch automatic failover off on the nodes, so that the promoted region can serve without a lease.
            if self._settings.witness and not history:
                term = lease.switch(own).term
                if failed := [n for n, g in plan.marked.items() if not self._own.set_switch(g, True, term)]:
                    return self._finish(Exit.INCOMPLETE, result, f"{', '.join(failed)}: state changed; run this again")
            moves = {n: (g, replace(g, state=PROMOTED)) for n, g in plan.marked.items()}
            code = self._move_all(own, moves, arguments.reason, name, result, quiet=True)
            if code:
                return self._finish(Exit.INCOMPLETE, result, f"not all nodes are promoted; {FIX}")
            if history:
                self._disarm_after_opening(arguments.confirm is not None)
        # Settle here, because the background settler does not know which nodes were excluded.
        if without and not self._settled(epoch):
            settle_region(self._settings, without, log=_warn)
        own, _peers = self._poll()
        return self._finish(
            Exit.OK, result | {"nodes": {n: s.guard.state if s.guard else s.reason for n, s in own.items()}}
        )

    def _settled(self, epoch: int) -> bool:
        own, _peers = self._poll()
        guards = [s.own_guard(self._region, n) for n, s in own.items()]
        return any(g is not None and g.region_epoch == epoch and g.state == MEMBER for g in guards)

    def _settle(self, arguments: Namespace) -> int:
        last_progress = time.monotonic()

        def progress(_phase: str, source: str, scanned: int, copied: int) -> None:
            nonlocal last_progress
            if time.monotonic() - last_progress >= PROGRESS_INTERVAL_SEC:
                last_progress = time.monotonic()
                _warn(f"from {source}: {scanned} keys scanned, {copied} copied")

        members = settle_region(self._settings, frozenset(arguments.without), progress, _warn)
        for node, guard in members.items():
            self._audit.record("REGION_SETTLED", node=node, region_epoch=guard.region_epoch, without=arguments.without)
        return self._finish(Exit.OK, {"settled": sorted(members), "without": arguments.without})

    def _move_all(
        self,
        own: dict[str, Status],
        moves: dict[str, tuple[Guard, Guard]],
        reason: str,
        event: str,
        result: dict[str, Any],
        quiet: bool = False,
        history: int = 0,
    ) -> int:
        """Apply ``moves`` (node -> (old guard, new guard)) and confirm the nodes. One failure does not stop others."""
        failed = {}
        for node, (before, after) in moves.items():
            status = own[node]
            deadline = status.clock_ms + MOVE_WITHIN_MS if status.clock_ms is not None else 0
            problem = self._own.move(node, status.run_id, before, after, True, reason, history, deadline)
            if problem:
                failed[node] = problem
            elif event:
                self._audit.record(event, node=node, region_epoch=after.region_epoch, state=after.state, reason=reason)
        result["nodes"] = {
            n: failed.get(n, moves[n][1].state if n in moves else _describe_state(s)) for n, s in own.items()
        }
        if failed:
            errors = "; ".join(f"{n}: {error}" for n, error in failed.items())
            if not quiet:
                return self._finish(Exit.INCOMPLETE, result, f"{errors}; run this again")
            _warn(errors)
            return Exit.INCOMPLETE
        return Exit.OK if quiet else self._finish(Exit.OK, result)

    def _is_confirmed(self, name: str | None) -> bool:
        if name not in (None, self._region):
            raise RegionRefused(f"--confirm {name}: this region is {self._region}")
        return name is not None

    def _finish(self, code: Exit, result: Mapping[str, object], message: str = "") -> int:
        sys.stdout.write(json.dumps({"result": code.name.lower(), **result}) + "\n")
        if message:
            _warn(message)
        return int(code)


def instance_observations(port: int) -> tuple[dict[str, int], dict[str, float], int]:
    """Read the running app instance's observations (region/watch.py), which are empty if no instance runs.

    Returns each replica's last heartbeat in ms, the seconds since that changed, and the other region's highest epoch.
    """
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


def _warn(message: str) -> None:
    sys.stderr.write(f"holdfast region: {message}\n")


def _describe_state(status: Status) -> str:
    if not status.reachable:
        return f"unreachable: {status.reason}"
    return "replica" if status.role == "replica" else status.guard.state if status.guard else "no guard"


def _state_and_epoch(status: Status) -> str:
    guard = status.guard if status.primary else None
    return f"{guard.state} at {guard.region_epoch}" if guard else _describe_state(status)
