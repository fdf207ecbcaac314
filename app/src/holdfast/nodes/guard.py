"""The guard: a record on each node that identifies its data and says whether it may vote. Pure: no I/O, no clock.

Invariant: a reply counts only if the node's guard equals the one that the caller expects. The script that produces the
reply checks this atomically. nodes/guard_book.py is the caller's side: it tracks which guards to expect.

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

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from .joins import Joins, decode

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

    ``nodes``: the recorded membership (see ``recorded``), or '' if an older release created the guard.
    ``joined``: the nodes' join epochs (nodes/joins.py). Scripts need not compare these two, because they take effect
    only together with a new epoch or incarnation.
    """

    state: str
    region: str
    node: str
    region_epoch: int
    membership_epoch: int
    incarnation: str
    nodes: str = field(default="", compare=False)
    joined: Joins = field(default=(), compare=False)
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
        if len(text) not in (6, 7, 8) or not text[0] or not text[3].isdigit() or not text[4].isdigit():
            return None
        nodes, joined = "".join(text[6:7]), decode("".join(text[7:]), text[5])
        return Guard(text[0], text[1], text[2], int(text[3]), int(text[4]), text[5], nodes, joined)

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


def only_raised(before: Guard, after: Guard) -> bool:
    """Whether the guards differ only in that ``after`` has a higher membership epoch."""
    return (
        after.membership_epoch > before.membership_epoch
        and replace(after, membership_epoch=before.membership_epoch) == before
    )
