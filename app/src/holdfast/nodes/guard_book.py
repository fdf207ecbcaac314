"""One process's view of its region's guards (nodes/guard.py), and what follows from it. Pure: no I/O, no clock."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from typing import Any

from .guard import (
    FENCED,
    LEFT,
    MEMBER,
    RECOVERING,
    REPLICA,
    VOTING,
    Guard,
    counted,
    membership_matches,
    membership_mismatch,
    recorded,
    unsettled,
)
from .joins import is_replaced
from .voting import Candidate, Votes, count_votes

#: The names of all members, and the guards of those that currently vote.
Quorum = tuple[tuple[str, ...], Mapping[str, Guard]]


class GuardBook:
    """One process's view of its region's guards. Thread-safe.

    The node monitor and every guard refusal call ``learn``. region/watch.py reports the other region through
    ``learn_peer_epoch``. ``hold_back`` marks nodes that have not been confirmed since they started.
    """

    def __init__(self, region: str, nodes: tuple[str, ...], changing: frozenset[str] = frozenset()) -> None:
        self._region = region
        self._nodes, self._changing = nodes, changing
        self._recorded = recorded(nodes)
        self._known: dict[str, Guard | None] = {}
        self._lock = threading.Lock()
        self._version = 0
        self._peer_epoch = self._shared_epoch = 0
        self._unconfirmed: set[str] = set()
        #: The unverified nodes that CP does not count, and those that it counts anyway (nodes/trust.py).
        self.distrusted: frozenset[str] = frozenset()
        self.fallback: frozenset[str] = frozenset()
        self._derived: dict[str, tuple[int, Any]] = {}

    @property
    def version(self) -> int:
        """Increases with every change, so that a refused caller can tell whether a retry may succeed."""
        return self._version

    def learn(self, node: str, guard: Guard | None) -> bool:
        """Record ``guard`` (None: the node has none). Returns whether anything changed."""
        with self._lock:
            held = self._known.get(node)
            same_records = held is None or guard is None or (held.nodes, held.joined) == (guard.nodes, guard.joined)
            if node in self._known and held == guard and same_records:
                return False
            self._known[node] = guard
            self._version += 1
            return True

    def learn_peer_epoch(self, epoch: int) -> bool:
        """Record that the other region serves, or is about to, at ``epoch``. Return whether that is a new maximum."""
        with self._lock:
            if epoch <= self._peer_epoch:
                return False
            self._peer_epoch = epoch
            self._version += 1
            return True

    def learn_shared_epoch(self, epoch: int) -> bool:
        """Record a split brain at ``epoch``, at which neither region may now serve. Returns whether this is new."""
        with self._lock:
            if epoch <= self._shared_epoch:
                return False
            self._shared_epoch = epoch
            self._version += 1
            return True

    @property
    def foreign_epoch(self) -> int:
        """The highest epoch at which the other region is known to have served.

        This region needs a higher epoch to serve.
        """
        return max(self._peer_epoch, self._shared_epoch)

    @property
    def shared_epoch(self) -> int:
        """The highest epoch at which both regions are known to have served; 0: none."""
        return self._shared_epoch

    def served_epoch(self) -> int:
        """The highest epoch at which a node of this region votes, confirmed or not; 0 if none is known to."""
        with self._lock:
            known = dict(self._known)
        return max((g.region_epoch for n, g in known.items() if g and self._is_named(n, g, VOTING)), default=0)

    def hold_back(self, node: str, unconfirmed: bool) -> bool:
        """Record whether ``node`` awaits confirmation after a restart. Returns whether that changed."""
        with self._lock:
            if (node in self._unconfirmed) == unconfirmed:
                return False
            (self._unconfirmed.add if unconfirmed else self._unconfirmed.discard)(node)
            self._version += 1
            return True

    def distrust(self, distrusted: frozenset[str], fallback: frozenset[str]) -> bool:
        """Record which nodes are unverified. Returns whether that changed."""
        with self._lock:
            if (distrusted, fallback) == (self.distrusted, self.fallback):
                return False
            self.distrusted, self.fallback = distrusted, fallback
            self._version += 1
            return True

    def unconfirmed(self, node: str) -> bool:
        return node in self._unconfirmed

    def _cached(self, name: str, compute: Callable[[], Any]) -> Any:
        """Cache ``compute()`` until the version changes. Every request needs it, and guards rarely change."""
        version = self._version
        held = self._derived.get(name)
        if held is None or held[0] != version:
            self._derived[name] = held = (version, compute())
        return held[1]

    def known(self, node: str) -> Guard | None:
        return self._known.get(node)

    def is_ours(self, node: str, guard: Guard | None) -> bool:
        """Whether ``node`` is confirmed, not replaced, and has a voting guard of its name, region and membership."""
        if guard is None or not self._is_named(node, guard, VOTING) or node in self._unconfirmed:
            return False
        if node in self.replaced():
            return False
        if self._changing and guard.nodes:
            return node in self.members() and membership_matches(guard.nodes, self._nodes, self._changing)
        # A guard without a recorded membership counts, unless another node shows that NODES is wrong.
        return guard.nodes == self._recorded or (not guard.nodes and not self.differing())

    def replaced(self) -> frozenset[str]:
        """The nodes whose address leads to a server that has been replaced (nodes/joins.py)."""
        found: frozenset[str] = self._cached("replaced", self._replaced)
        return found

    def _replaced(self) -> frozenset[str]:
        guards = self._own_guards()
        return frozenset(g.node for g in guards if g and g.state in VOTING and is_replaced(g, guards))

    def differing(self) -> str:
        """An error message if NODES differs from the recorded membership, else ''."""
        found: str = self._cached("differing", self._differing)
        return found

    def _differing(self) -> str:
        return membership_mismatch(self._own_guards(), self._nodes, self._changing)

    def members(self) -> tuple[str, ...]:
        """The nodes that form quorums: all configured nodes, except during a membership change."""
        if not self._changing:
            return self._nodes
        found: tuple[str, ...] = self._cached(
            "members", lambda: counted(self._own_guards(), self._nodes, self._changing)
        )
        return found

    def _own_guards(self) -> list[Guard | None]:
        with self._lock:
            return [g for n, g in self._known.items() if self._is_named(n, g, (*VOTING, RECOVERING, FENCED, LEFT))]

    def lacks_record(self, node: str) -> bool:
        """Whether ``node`` is a voter without a recorded membership, which it can get from another voter."""
        voters, guard = self.voters(), self.known(node)
        if guard is None or guard.nodes or not self.is_ours(node, guard):
            return False
        return (guard.region_epoch, guard.membership_epoch) == self.config() and any(g.nodes for g in voters.values())

    def _is_named(self, node: str, guard: Guard | None, states: tuple[str, ...]) -> bool:
        return guard is not None and guard.state in states and guard.region == self._region and guard.node == node

    def config(self) -> tuple[int, int] | None:
        """(region epoch, membership epoch) a majority of nodes agree on, or None."""
        return next(((g.region_epoch, g.membership_epoch) for g in self.quorum()[1].values()), None)

    def raising(self, answering: Callable[[str], bool]) -> bool:
        """Whether the membership epoch is being raised: a majority responds, but is split between epochs.

        An unreachable node is remembered at the old epoch, where it may complete a majority that cannot serve.
        """
        names, voters = self.quorum()
        if sum(map(answering, voters)) > len(names) // 2:
            return False
        with self._lock:
            known = dict(self._known)
        members = [g for n, g in known.items() if g is not None and self.is_ours(n, g) and answering(n)]
        return len(members) > len(names) // 2 and len({g.membership_epoch for g in members}) > 1

    def highest_region_epoch(self) -> int:
        """The highest region epoch in any known guard of these nodes, or of a voter in the other region; 0 if none."""
        found: int = self._cached("highest_region_epoch", self._highest_region_epoch)
        return max(found, self._peer_epoch)

    def _highest_region_epoch(self) -> int:
        # A distrusted member's guard may be damaged, so it cannot overrule a quorum.
        doubted = self.distrusted if self.config() else ()
        with self._lock:
            guards = [g for n, g in self._known.items() if g and not (n in doubted and g.state == MEMBER)]
        return max((g.region_epoch for g in guards), default=0)

    def fenced(self) -> bool:
        """Whether this region must not serve. ``withheld`` gives the reason."""
        return self.withheld() is not None

    def withheld(self) -> str | None:
        """The reason why this region must not serve, however many nodes respond, or None.

        - ``two_regions``: the other region has served at this region's current epoch.
        - ``fenced``: a node or the other region has a higher region epoch than the voting majority.
        - ``standby``: no node votes, and they are replicas or hold another region's data.
        - ``unconfirmed``: no quorum, because restarted nodes await confirmation that this region is still active.
        - ``other_nodes``: no quorum, because the recorded membership differs from NODES.
        """
        found: str | None = self._cached("withheld", self._withheld)
        return found

    def _withheld(self) -> str | None:
        config = self.config()
        with self._lock:
            known = {n: g for n, g in self._known.items() if g is not None}
        ours = [g.region_epoch for n, g in known.items() if g.region == self._region and g.node == n]
        if ours and self._shared_epoch >= max(config[0] if config else max(ours), self._peer_epoch):
            return "two_regions"
        if config is not None:
            return "fenced" if self.highest_region_epoch() > config[0] else None
        if any(g.state == FENCED and g.region == self._region for g in known.values()):
            return "fenced"
        named = [n for n, g in known.items() if self._is_named(n, g, VOTING)]
        if self._peer_epoch and self._peer_epoch > max((known[n].region_epoch for n in named), default=0):
            return "fenced" if named else "standby"
        if not named and any(g.state == REPLICA or g.region != self._region for g in known.values()):
            return "standby"
        if self.differing():
            return "other_nodes"
        # If a quorum is confirmed, it is only split between epochs, as when a restarted node's verification starts.
        confirmed = sum(n not in self._unconfirmed for n in named)
        return "unconfirmed" if confirmed < len(named) and confirmed <= len(self.members()) // 2 else None

    def unsettled_epoch(self) -> int:
        """The region epoch if the voters are promoted but not yet settled, else 0."""
        found: int = self._cached("unsettled", self._unsettled)
        return found

    def _unsettled(self) -> int:
        return unsettled(self.voters())

    def voters(self) -> dict[str, Guard]:
        """CP: the nodes whose answers may count now, with the guard each is expected to show."""
        return dict(self.quorum()[1])

    def quorum(self) -> Quorum:
        """CP: a consistent snapshot of ``members`` and ``voters`` for one operation."""
        found: Quorum = self._cached("quorum", self._quorum)
        return found

    def _quorum(self) -> Quorum:
        votes, fallback = self.votes(), self.fallback
        voters = votes.voters if votes.has_quorum else {}
        return votes.members, {n: guard if n in fallback else guard.if_verified() for n, guard in voters.items()}

    def votes(self) -> Votes:
        """CP: which members vote, going by their last known guards, and why the others do not."""
        found: Votes = self._cached("votes", self._votes)
        return found

    def _votes(self) -> Votes:
        members = self.members()
        with self._lock:
            candidates = {
                node: Candidate(guard, node not in self._unconfirmed, node not in self.distrusted)
                for node, guard in self._known.items()
            }
        return count_votes(self._region, members, candidates)

    def healing(self, node: str) -> Guard | None:
        """CP: return the guard of ``node`` if it is under repair or awaits verification, else None.

        Such a node is sent stores, but its replies never count.
        """
        guard, config = self.known(node), self.config()
        if guard is None or config is None:
            return None
        if guard.state != RECOVERING and not (guard.state == MEMBER and node in self.distrusted - self.replaced()):
            return None
        ours = guard.region == self._region and guard.node == node and guard.region_epoch == config[0]
        return guard if ours else None

    def usable(self, node: str) -> Guard | None:
        """AP: return the guard of ``node`` if it may serve, else None.

        The node must be a voter of this region at the highest known region epoch, with no split brain at that epoch.
        """
        guard = self.known(node)
        if guard is None or not self.is_ours(node, guard):
            return None
        if guard.region_epoch != self.highest_region_epoch() or guard.region_epoch <= self._shared_epoch:
            return None
        return guard
