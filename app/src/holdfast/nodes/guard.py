"""The guard: a record on each node that identifies its data and says whether it may vote. Pure: no I/O, no clock.

Invariant: a reply counts only if the node's guard equals the one that the caller expects. The script that produces the
reply checks this atomically. This module is the caller's side: it tracks which guards to expect.

CP uses the (region epoch, membership epoch) on which a majority of the configured nodes agree as members. Epochs only
grow, so majorities at an older and a newer pair intersect in a node that has advanced, and that node rejects stores
from the older pair.

After a promotion (region/serving.py) the former replicas are *promoted*. They vote like members, but an acknowledged
write may exist on only one of them, so reads query all nodes (cp/registers.py) until they are settled
(region/settle.py). One voter in state *member* proves that they are, because no node becomes a member before every node
has all the data.

Majorities of different node sets need not intersect, so each guard records the membership (``nodes``), and a node whose
record differs from this process's configuration does not count. The membership changes only together with the
membership epoch (repair/membership.py). During a change, the process is configured with the *changing* nodes and
includes or excludes each according to the records. Every operation uses a single set.
"""

from __future__ import annotations

import threading
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

MEMBER = "member"
RECOVERING = "recovering"
FENCED = "fenced"
PROMOTED = "promoted"
#: Removed from the region. Its data is intact but no longer updated.
LEFT = "left"
#: Never stored in a guard. Assigned to a node that rejects writes because it is a replica, since a replica's stored
#: guard is a copy of its primary's.
REPLICA = "replica"
#: The guard states in which a node counts towards a quorum.
VOTING = (MEMBER, PROMOTED)


@dataclass(frozen=True, slots=True)
class Guard:
    """A node's guard. Epochs are integers >= 1; ``incarnation`` is a random string.

    ``nodes``: the recorded membership (see ``recorded``), or '' if an older release created the guard. Scripts need not
    compare it, because it changes only with an epoch or the incarnation.
    """

    state: str
    region: str
    node: str
    region_epoch: int
    membership_epoch: int
    incarnation: str
    nodes: str = field(default="", compare=False)
    #: Not stored. If set, a request under this guard fails on a node that awaits verification (nodes/trust.py).
    must_be_verified: bool = field(default=False, repr=False, compare=False)
    #: The result of ``expectation()`` without arguments, cached because every request needs it.
    _expected: tuple[str, ...] = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_expected", self._expectation(self.state if self.state in VOTING else MEMBER))

    @staticmethod
    def from_fields(fields: list[bytes] | list[str]) -> Guard | None:
        """Parse a script's reply, whose fields are in attribute order. Returns None for a missing or invalid guard."""
        text = [f.decode("utf-8", "replace") if isinstance(f, bytes) else f for f in fields]
        if len(text) not in (6, 7) or not text[0] or not text[3].isdigit() or not text[4].isdigit():
            return None
        return Guard(text[0], text[1], text[2], int(text[3]), int(text[4]), text[5], "".join(text[6:]))

    def if_verified(self) -> Guard:
        return replace(self, must_be_verified=True)

    def expectation(self, *states: str) -> tuple[str, ...]:
        """Return the first six arguments of every guarded script, which describe the guard that the node must have.

        ``states`` are the accepted states. The default is this guard's state if it votes, and otherwise *member*.
        """
        return self._expectation(",".join(states)) if states else self._expected

    def _expectation(self, allowed: str) -> tuple[str, ...]:
        return (
            self.region,
            self.node,
            str(self.region_epoch),
            str(self.membership_epoch),
            self.incarnation,
            f"verified,{allowed}" if self.must_be_verified else allowed,
        )


#: The names of all members, and the guards of those that currently vote.
Quorum = tuple[tuple[str, ...], Mapping[str, Guard]]


def recorded(names: Iterable[str]) -> str:
    """Encode a membership as guards store it, independent of order and addresses."""
    return ",".join(sorted(names))


def recorded_by(guards: Iterable[Guard | None]) -> str:
    """Return the membership recorded in ``guards``, or '' if there is none.

    Within the highest region epoch, prefer a membership that a majority of its own nodes have recorded, and then the
    latest.
    """
    held = [g for g in guards if g is not None and g.nodes]
    votes = Counter((g.region_epoch, g.nodes) for g in held if g.state not in (RECOVERING, LEFT))

    def weight(g: Guard) -> tuple[int, bool, int, str]:
        agreed = votes[g.region_epoch, g.nodes] > len(g.nodes.split(",")) // 2
        return g.region_epoch, agreed, g.membership_epoch, g.nodes

    return max(held, key=weight).nodes if held else ""


def membership_matches(record: str, names: Iterable[str], changing: frozenset[str]) -> bool:
    """Whether the recorded membership equals ``names``, allowing any of ``changing`` to be absent."""
    given = set(names)
    return given - changing <= set(record.split(",")) <= given


def counted(guards: Iterable[Guard | None], names: tuple[str, ...], changing: frozenset[str]) -> tuple[str, ...]:
    """The subset of ``names`` that currently forms quorums. All of them if the records are missing or do not match."""
    held = recorded_by(guards)
    return tuple(n for n in names if n in held.split(",")) if membership_matches(held, names, changing) else names


def membership_mismatch(
    guards: Iterable[Guard | None], names: Iterable[str], changing: frozenset[str] = frozenset()
) -> str:
    """An error message if ``names`` (from NODES) differ from the recorded membership, else ''."""
    held, given = recorded_by(guards), set(names)
    if not held or membership_matches(held, given, changing):
        return ""
    more, less = sorted(given - set(held.split(","))), sorted(set(held.split(",")) - given)
    differences = [f"adds {', '.join(more)}"] if more else []
    differences += [f"omits {', '.join(less)}"] if less else []
    return (
        f"NODES {' and '.join(differences)}: "
        f"the membership recorded on the nodes is {held.replace(',', ', ')}. A quorum "
        "of a different set could miss acknowledged writes, so membership cannot be changed by editing the list. "
        "Revert NODES (regions in the inventory), or use runbooks/change_zones.yml"
    )


def unsettled(voters: Mapping[str, Guard]) -> int:
    """The voters' region epoch if all are in state promoted; 0 if one is a member or there are none."""
    epoch = 0
    for guard in voters.values():
        if guard.state != PROMOTED:
            return 0
        epoch = max(epoch, guard.region_epoch)
    return epoch


def replica_of_another(node: str) -> Guard:
    """The placeholder guard for a node that rejects writes because it is a replica."""
    return Guard(REPLICA, "", node, 0, 0, "")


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
            if node in self._known and held == guard and (held is None or guard is None or held.nodes == guard.nodes):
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
        """Whether ``node`` is confirmed and has a voting guard that matches its name, region and membership."""
        if guard is None or not self._is_named(node, guard, VOTING) or node in self._unconfirmed:
            return False
        if self._changing and guard.nodes:
            return node in self.members() and membership_matches(guard.nodes, self._nodes, self._changing)
        # A guard without a recorded membership counts, unless another node shows that NODES is wrong.
        return guard.nodes == self._recorded or (not guard.nodes and not self.differing())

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
        members = self.members()
        with self._lock:
            known = {n: g for n, g in self._known.items() if n not in self.distrusted}
            fallback = self.fallback
        by_epochs: dict[tuple[int, int], dict[str, Guard]] = {}
        for node, guard in known.items():
            if guard and node in members and self.is_ours(node, guard) and guard.nodes in ("", recorded(members)):
                expected = guard if node in fallback else guard.if_verified()
                by_epochs.setdefault((guard.region_epoch, guard.membership_epoch), {})[node] = expected
        return members, next((voters for voters in by_epochs.values() if len(voters) > len(members) // 2), {})

    def healing(self, node: str) -> Guard | None:
        """CP: return the guard of ``node`` if it is under repair or awaits verification, else None.

        Such a node is sent stores, but its replies never count.
        """
        guard, config = self.known(node), self.config()
        if guard is None or config is None:
            return None
        if guard.state != RECOVERING and not (guard.state == MEMBER and node in self.distrusted):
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
