"""Decides which nodes vote in CP quorums, why the others do not, and whether a node may stop. Pure: no I/O, no clock.

``count_votes`` is the only rule. Requests and metrics reach it through nodes/guard_book.py. Health checks, playbooks
and drills reach it through ``polled_votes``, whose result `holdfast region status` prints.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from .guard import REPLICA, VOTING, Guard, recorded, recorded_by, replica_of_another
from .joins import is_replaced
from .status import Statuses, majority


class WhyNot(StrEnum):
    """Why a node does not vote. The values are public: `holdfast region status` prints them."""

    UNREACHABLE = "unreachable"
    NO_GUARD = "no_guard"
    REPLICA = "replica"
    FOREIGN = "foreign"
    RECOVERING = "recovering"
    FENCED = "fenced"
    NOT_MEMBER = "not_member"
    REPLACED = "replaced"
    UNCONFIRMED = "unconfirmed"
    UNVERIFIED = "unverified"
    OTHER_EPOCH = "other_epoch"


#: Each completes a sentence that starts with the node's name.
EXPLANATIONS: Mapping[str, str] = {
    WhyNot.UNREACHABLE: "is unreachable",
    WhyNot.NO_GUARD: "has no guard: it is empty, or its guard is unreadable",
    WhyNot.REPLICA: "is a replica",
    WhyNot.FOREIGN: "has the data of another node or region",
    WhyNot.RECOVERING: "is recovering: its data is lost or cannot be trusted",
    WhyNot.FENCED: "is fenced",
    WhyNot.NOT_MEMBER: "has left the region, or records other members",
    WhyNot.REPLACED: "has been replaced: this address leads to its old server, or to a disk from before its repair",
    WhyNot.UNCONFIRMED: "has restarted and is not confirmed yet",
    WhyNot.UNVERIFIED: "has restarted and is not verified yet",
    WhyNot.OTHER_EPOCH: "is at another region or membership epoch than the other nodes",
}


class Candidate(NamedTuple):
    """What is known of a node that has answered."""

    guard: Guard | None
    #: False from a restart until its region is known to be still active. Always True with one region.
    confirmed: bool
    #: False from a restart until it is verified or accepted, or the fallback begins (nodes/trust.py).
    trusted: bool


@dataclass(frozen=True, slots=True)
class Votes:
    """``voters`` is the largest group of eligible nodes that agree on the epochs. It may be less than a quorum."""

    members: tuple[str, ...]
    voters: Mapping[str, Guard]
    why_not: Mapping[str, WhyNot]

    @property
    def has_quorum(self) -> bool:
        return self.may_stop(())

    def may_stop(self, nodes: Collection[str]) -> bool:
        """Whether the other nodes keep a quorum, without waiting for the fallback."""
        return sum(node not in nodes for node in self.voters) >= majority(len(self.members))

    def explain(self, nodes: Iterable[str]) -> list[str]:
        """A sentence for each of ``nodes`` that does not vote."""
        return [f"{node} {EXPLANATIONS[self.why_not[node]]}" for node in nodes if node in self.why_not]


def count_votes(region: str, members: tuple[str, ...], candidates: Mapping[str, Candidate]) -> Votes:
    """Judge the members, and any other candidates. A member that is no candidate is unreachable."""
    own = [g for node, one in candidates.items() if (g := one.guard) and (g.region, g.node) == (region, node)]
    # A guard from a release that recorded no membership goes by the other nodes' record.
    membership = recorded_by(own) or recorded(members)
    why_not = {node: WhyNot.UNREACHABLE for node in members if node not in candidates}
    eligible: dict[str, Guard] = {}
    for node, (guard, confirmed, trusted) in candidates.items():
        if guard is None:
            why_not[node] = WhyNot.NO_GUARD
        elif (guard.region, guard.node) != (region, node):
            why_not[node] = WhyNot.REPLICA if guard.state == REPLICA else WhyNot.FOREIGN
        elif guard.state in (WhyNot.RECOVERING, WhyNot.FENCED):
            why_not[node] = WhyNot(guard.state)
        elif guard.state not in VOTING or node not in members or (guard.nodes or membership) != recorded(members):
            why_not[node] = WhyNot.NOT_MEMBER
        elif is_replaced(guard, own):
            why_not[node] = WhyNot.REPLACED
        elif not confirmed:
            why_not[node] = WhyNot.UNCONFIRMED
        elif not trusted:
            why_not[node] = WhyNot.UNVERIFIED
        else:
            eligible[node] = guard
    epochs = Counter((guard.region_epoch, guard.membership_epoch) for guard in eligible.values())
    agreed = max(epochs, key=lambda pair: (epochs[pair], pair), default=None)
    voters = {n: guard for n, guard in eligible.items() if (guard.region_epoch, guard.membership_epoch) == agreed}
    return Votes(members, voters, why_not | {n: WhyNot.OTHER_EPOCH for n in eligible if n not in voters})


def polled_votes(region: str, nodes: Statuses, single_region: bool) -> Votes:
    """``count_votes`` for one poll of a region, with the membership that its nodes record.

    Without a quorum of verified nodes, the unverified ones count, because the service falls back on them.
    """
    own = [status.own_guard(region, node) for node, status in nodes.items()]
    membership = recorded_by(own)
    members = tuple(membership.split(",")) if membership else tuple(nodes)
    candidates = {
        node: Candidate(
            status.guard if status.primary else replica_of_another(node),
            single_region or counts_as_confirmed(status.run_id, status.confirmed),
            not status.awaits_verification,
        )
        for node, status in nodes.items()
        if status.reachable
    }
    votes = count_votes(region, members, candidates)
    verified = len(votes.voters) + [*votes.why_not.values()].count(WhyNot.OTHER_EPOCH)
    if verified < majority(len(members)):
        votes = count_votes(region, members, {node: one._replace(trusted=True) for node, one in candidates.items()})
    unreachable = {node: WhyNot.UNREACHABLE for node in nodes if node not in candidates}
    return Votes(members, votes.voters, {**votes.why_not, **unreachable})


def counts_as_confirmed(run_id: str, confirmed: str) -> bool:
    """A guard that predates the second region has no confirmation, and still counts."""
    return confirmed in (run_id, "")
