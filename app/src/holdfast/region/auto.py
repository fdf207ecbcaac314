"""Whether automatic failover is armed, and what forbids a takeover. Pure: no I/O.

None of this affects which region may acknowledge requests: that is region/lease.py.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import NamedTuple, TypedDict

from ..nodes.guard import FENCED
from ..nodes.status import Statuses
from ..nodes.switch import Switch
from .lease import AGENT, ARMED, CLAIMED, LEASE_SEC, NO_WITNESS, OFF, RESET, Record, is_reset, switch
from .lock_json import LockHolder
from .plan import PromotionPlan, region_plan
from .status_json import RegionStatus

PAUSED, BLOCKED, REFUSED, FAILED_OVER, UNREACHABLE = "paused", "blocked", "refused", "failed_over", "no_witness"
STATES = (ARMED, OFF, PAUSED, BLOCKED, REFUSED, FAILED_OVER, UNREACHABLE)
#: An agent's report is ignored once it is this old. Agents report every five seconds, except during a takeover, while
#: they wait for the old region's leases to expire.
REPORT_STALE_MS = 20_000
#: The runbook lock is ignored once its heartbeat is this old. Equals the default of evidence_lock_stale_seconds.
LOCK_STALE_SEC = 1800
ARM = "Arm it on a host of the active region: holdfast region auto on"


class AutoStatus(TypedDict, total=False):
    """The output of `holdfast region auto`. If `off` changes nothing, it prints only ``changed``."""

    state: str  # one of STATES
    reason: str  # why it is not armed
    claimable: bool  # a manual failover to this region can wait out the old region's leases instead of fencing it
    changed: bool  # only for `off`


class Report(NamedTuple):
    """A standby agent's readiness to take over. ``state``: PAUSED, BLOCKED or REFUSED, or '' if it is ready."""

    region: str
    nodes: list[str]
    state: str = ""
    reason: str = ""


@dataclass(frozen=True, slots=True)
class View:
    """A snapshot of everything that the witness stores. ``beat`` counts the active region's heartbeats."""

    record: Record
    beat: int
    reports: list[Report]


def assess(view: View | None, own: Statuses) -> tuple[str, str]:
    """Return the state of automatic failover (one of STATES), and the reason if it is not ARMED.

    ``own``: the nodes of the caller's region, which may be active or standby.
    """
    if view is None:
        return UNREACHABLE, NO_WITNESS
    record = view.record
    if record.state == CLAIMED and record.by == AGENT:
        if stuck := [one for one in view.reports if (one.region, one.state) == (record.region, REFUSED)]:
            return REFUSED, stuck[0].reason
        return FAILED_OVER, f"{record.region} took over at region epoch {record.epoch}"
    if is_reset(record, own):
        return OFF, RESET
    if record.state != ARMED:
        return OFF, ARM
    if any(s.reachable for s in own.values()) and switch(own) != Switch(record.term, False):
        return OFF, f"the witness is armed, but this region's nodes are not. {ARM}"
    return standby_readiness(view, list(own))


def standby_readiness(view: View, nodes: list[str]) -> tuple[str, str]:
    """Return (ARMED, '') if every standby node has an agent and all agents are ready, otherwise (state, reason)."""
    reports = [one for one in view.reports if one.region != view.record.region]
    for state in (PAUSED, REFUSED, BLOCKED):
        if found := [one for one in reports if one.state == state]:
            return state, found[0].reason
    return (BLOCKED, why) if (why := missing_agents(view, nodes)) else (ARMED, "")


def missing_agents(view: View, nodes: list[str]) -> str:
    reported = [one.nodes for one in view.reports if one.region != view.record.region]
    missing = ", ".join(sorted(set(nodes).difference(*reported)))
    return missing and f"no agent reports for the standby's {missing}. Run `docker logs failover` there"


def plan(status: RegionStatus, other: str, rpo_sec: float) -> PromotionPlan:
    """Plan an automatic failover: the runbook's plan, with no node excluded and no loss accepted beyond the RPO.

    It also refuses situations that need an operator's decision. LEASE_SEC is subtracted from the RPO, because the old
    region can acknowledge writes for that long after the replicas are detached.
    """
    found = region_plan(status, other, rpo_sec - LEASE_SEC)
    nodes = list(status["nodes"].items())
    # Check the old primaries for a fence too, because it may not have reached the replicas. Ignore them once this
    # region's promotion has begun, because a promotion makes the old region fence itself.
    if all(node.get("region") != status["region"] for _, node in nodes):
        nodes += status["peers"].items()
    theirs = [(n, node) for n, node in nodes if node.get("region") == other]
    if held := sorted({n for n, node in theirs if node.get("state") == FENCED or node.get("restored_to")}):
        found["refusals"].append(f"{', '.join(held)}: its primary in {other} is fenced or being restored")
    if status.get("changing"):
        found["refusals"].append("a zone change is in progress")
    return found


def read_lock(text: str, now: float) -> tuple[str, bool]:
    """Parse the runbook lock.

    Return why it pauses takeovers ('' if it does not), and whether a drill of automatic failover holds it.
    """
    try:
        lock: LockHolder = json.loads(text)
        if now - lock["heartbeat"] > LOCK_STALE_SEC:
            return "", False
        if lock.get("allows_failover"):
            return "", True
        if now > lock.get("pause_until", now):  # set until the run is about to change something
            return "", False
        return f"{lock['holder']} is running {lock['runbook']}", False
    except (ValueError, KeyError, TypeError):
        return "the runbook lock is unreadable", False
