"""Waits until a node can restart without costing its region the quorum. holdfast.nodes.voting has the rule.

This reads the guards from Redis, so it works while the service is down or has outdated credentials.
"""

import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from holdfast.nodes.guard import Guard
from holdfast.nodes.status import Status, Statuses, majority, serving_epoch
from holdfast.nodes.voting import WhyNot, polled_votes

#: The longest wait for running verifications.
VERIFICATION_SECONDS = 3600
#: A node that is out for one of these reasons usually votes again by itself.
TEMPORARY = (WhyNot.UNCONFIRMED, WhyNot.UNVERIFIED, WhyNot.OTHER_EPOCH)


class Verdict(NamedTuple):
    """``why`` is the reason not to restart the node, or empty. ``voting`` lists the other nodes that vote."""

    why: str
    voting: list[str]


def parse(replies: Mapping[str, Sequence[str] | None]) -> Statuses:
    """Convert the result of the module redis_node_voters."""
    nodes = dict.fromkeys(replies, Status(False))
    for name, reply in replies.items():
        if reply:
            *guard, confirmed, verified, verifier, run_id, seconds = reply
            status = Status(True, guard=Guard.from_fields(guard), run_id=run_id, clock_ms=int(seconds) * 1000)
            nodes[name] = replace(status, confirmed=confirmed, verified=verified, verifier=verifier)
    return nodes


def judge(node: str, nodes: Statuses, single_region: bool) -> Verdict:
    """Decide whether ``node``, one of the region's ``nodes``, can restart now.

    Where there is no quorum to lose, as with new nodes or a fenced region, the others only have to be reachable.
    """
    guards = [status.guard for status in nodes.values() if status.guard]
    regions = Counter(guard.region for guard in guards)
    region = max(regions, key=regions.__getitem__, default="")
    votes, others = polled_votes(region, nodes, single_region), [name for name in nodes if name != node]
    needed = majority(len(votes.members))
    fenced = any(g.region == region and g.region_epoch > serving_epoch(nodes, region) for g in guards)
    if fenced or len(votes.voters) + sum(why in TEMPORARY for why in votes.why_not.values()) < needed:
        unreachable = [name for name in others if not nodes[name].reachable]
        return Verdict("" if len(others) - len(unreachable) >= needed else "; ".join(votes.explain(unreachable)), [])
    voting = [name for name in others if name in votes.voters]
    return Verdict(
        "" if votes.may_stop([node]) else "; ".join(votes.explain(n for n in votes.members if n != node)), voting
    )


def await_restart(
    node: str, poll: Callable[[], Statuses], service_verifies: Callable[[], bool], single_region: bool, seconds: float
) -> Verdict:
    """Wait up to ``seconds`` for the other nodes to vote, and for longer while one of them is being verified.

    ``service_verifies``: whether the running service keeps unverified nodes out of its quorums. After a rollback to
    0.3.0 or earlier, restarted nodes look unverified for good, and yet vote.
    """
    started = time.monotonic()
    end = started + seconds
    while True:
        nodes = poll()
        verdict = judge(node, nodes, single_region)
        waiting = [status for name, status in nodes.items() if name != node and status.awaits_verification]
        if not (verdict.why or (verdict.voting and waiting)):
            return verdict
        if any(status.verifying for status in waiting):
            end = min(time.monotonic(), started + VERIFICATION_SECONDS) + seconds
        if time.monotonic() >= end:
            break
        time.sleep(1)
    if verdict.why and waiting and not service_verifies():
        return judge(node, {name: replace(status, verified="") for name, status in nodes.items()}, single_region)
    return verdict
