"""What the nodes of both regions show to be wrong, and what puts it right. Pure: no I/O, no clock."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from ..nodes.guard import FENCED, RECOVERING, VOTING, Guard
from ..nodes.status import Status, majority
from ..region.opening import TWO_REGIONS, UNCONFIRMED, history, promotion_begun, why_closed
from .findings import OTHER_REGION_SERVES, WARNING, Finding, found

#: What a connection to a node's address comes to, besides what is wrong with TLS, which is said in its own words.
REFUSED, SILENT, HUNG = "refused", "silent", "hung"
PLAYBOOK = "ansible-playbook {} -i inventories/<env>"
#: Reasons have no double quotes: playbooks/health.yml would print them with backslashes, which breaks a pasted command.
LOOK = PLAYBOOK.format("runbooks/{}.yml") + " --check -e to={} -e '{{reason: dry run during an incident}}'"
ZONES = PLAYBOOK.format("playbooks/zones.yml")
NEW_CERTIFICATES = PLAYBOOK.format("runbooks/rotate_certificates.yml") + " -e renew=leaves -e '{{reason: {}}}'"
MAKE_ROOM = PLAYBOOK.format("playbooks/leftovers.yml")
#: Stands for the name that the inventory gives the host where the command was run.
HERE = "<this host>"
#: Stands for the inventory name of the host with that address.
HOST_AT = "<host at {}>"
RESTORE = PLAYBOOK.format("runbooks/restore_node.yml") + (
    f" -e host={HERE} -e node={{}} -e to=nothing -e '{{{{reason: the data of the node is unusable}}}}'"
)
#: What a node that does not start says last, why that is, and the cure, with a place for the node.
_LAST_WORDS = (
    (r"AOF write error|No space left on device", "its disk is full, or broken", MAKE_ROOM),
    (
        r"is damaged at byte|Bad file format|Unexpected end of file|Unrecoverable error reading|refused to start",
        "its data is gone, or cannot be loaded",
        RESTORE,
    ),
)


@dataclass(frozen=True, slots=True)
class Side:
    """One region as looked at from here. ``name``: '' if settings do not say it.

    ``hosts``: node -> its address; ``broken``: node -> REFUSED, SILENT, HUNG or words, of those that cannot be reached.
    ``said``: node -> the end of its log, of those on this host that do not run or were just started.
    ``alone``: there is no other region, so that a node which was started needs nobody to confirm it.
    """

    name: str
    nodes: Mapping[str, Status]
    hosts: Mapping[str, str]
    broken: Mapping[str, str] = field(default_factory=dict)
    said: Mapping[str, str] = field(default_factory=dict)
    alone: bool = False

    def __str__(self) -> str:
        return self.name or "the other region"

    @property
    def silent(self) -> bool:
        """No node answers."""
        return bool(self.nodes) and not any(status.reachable for status in self.nodes.values())

    @property
    def unseen(self) -> bool:
        """Nor does any of their hosts."""
        return self.silent and all(self.broken.get(n, SILENT) == SILENT for n in self.nodes)

    def guard(self, node: str) -> Guard | None:
        """Its own, of a node that was up all along or was confirmed since."""
        status = self.nodes[node]
        return status.original(self.name, node) if self.alone or status.is_confirmed else None

    def voters(self) -> dict[str, Guard]:
        """Those that agree on the epochs at which most vote."""
        held = {n: g for n in self.nodes if (g := self.guard(n)) is not None and g.state in VOTING}
        pairs = Counter((g.region_epoch, g.membership_epoch) for g in held.values())
        most = max(pairs, key=lambda pair: (pairs[pair], pair), default=None)
        return {n: g for n, g in held.items() if (g.region_epoch, g.membership_epoch) == most}

    @property
    def epoch(self) -> int:
        """At which it serves, if its nodes have a say in it; 0: none votes."""
        return max((guard.region_epoch for guard in self.voters().values()), default=0)

    def usable(self) -> list[str]:
        return [node for node in self.voters() if not self.nodes[node].trouble]

    def on(self, node: str) -> str:
        return f"on {self.hosts[node]}: "


def judge(here: Side, there: Side) -> tuple[str, list[Finding]]:
    """(who serves, in words; what is wrong). ``there`` has no nodes where there is one region."""
    serving = [side for side in (here, there) if side.epoch]
    if len(serving) == 2:
        return "both regions serve", _two(here, there)
    if not serving:
        return "no region serves", [*_none(here, there), *_down(here), *_down(there)]
    [side] = serving
    other = there if side is here else here
    usable = side.usable()
    words = f"{side} serves with {len(usable)} of {len(side.nodes)} nodes"
    if other.nodes:
        follow = [n for n, s in other.nodes.items() if _follows(s)]
        words += f", and {len(follow)} of {len(other.nodes)} copies follow"
    lost = list(_serving(side))
    return words, [*_quorum(side, usable, lost), *lost, *_standby(side, other)]


def _two(here: Side, there: Side) -> list[Finding]:
    above = max(here.epoch, there.epoch) + 1
    if here.epoch == there.epoch:
        return [_one_epoch(here, there, here.epoch)]
    low = min(here, there, key=lambda side: side.epoch)
    cure = f"on a host of {low}: holdfast region fence --epoch {above} --reason 'two regions serve'"
    return [found("TwoRegionsServe", f"{here} serves at region epoch {here.epoch}, {there} at {there.epoch}.", cure)]


def _one_epoch(here: Side, there: Side, epoch: int) -> Finding:
    what = f"{here} and {there} both served at region epoch {epoch}."
    cure = (
        f"decide whose history stays; {LOOK.format('open_region', '<that region>')}, which shows what each of them has"
    )
    return found("TwoRegionsAtOneEpoch", what, cure, epoch=str(epoch))


def _none(here: Side, there: Side) -> Iterator[Finding]:
    mine, theirs = sorted((history(s.name, s.nodes) for s in (here, there)), key=lambda one: one.order, reverse=True)
    why, words = why_closed(mine, theirs)
    if why == TWO_REGIONS:
        yield _one_epoch(here, there, mine.epoch)
        return
    begun = next((side for side in (here, there) if promotion_begun(side.name, side.nodes)), None)
    silent = next((side for side in (here, there) if side.silent), None)
    if silent and silent.unseen and (begun or why != UNCONFIRMED):
        other = there if silent is here else here
        yield _unseen(silent, other, "open_region" if mine.epoch and not begun else "dr_failover")
        if other.unseen:
            yield _unseen(other, silent, "")
    elif begun:
        cure = LOOK.format("dr_failover", begun)
        yield found("NoRegionServes", f"No region serves: a promotion of {begun} was begun and did not end.", cure)
    elif mine.epoch and (why == UNCONFIRMED or not silent):
        yield found("NoRegionServes", f"No region serves: {words}.", LOOK.format("open_region", mine.region))
    elif silent:
        yield found("NoRegionServes", f"No region serves: no node of {silent} answers.", next(_down(silent)).next)
    elif not any(status.guard for status in (*here.nodes.values(), *there.nodes.values())):
        yield found("NoRegionServes", "No region serves: no node has data.", ZONES)
    else:
        yield found("NoRegionServes", "No region serves: its nodes are closed or copies.", "holdfast region status")


def _unseen(side: Side, other: Side, runbook: str) -> Finding:
    """While no region serves. ``runbook`` makes ``other`` serve, and is suggested only if a node there answers."""
    what = f"No node of {side} answers here: it is lost, or the network between is."
    if other.nodes and not other.silent:
        return found("RegionUnseen", what, LOOK.format(runbook, other.name or "<the other region>"), region=side.name)
    fix = next(_down(other), None) or _unreachable(side, next(iter(side.nodes)))
    return found("RegionUnseen", f"{what} No other region can take over.", fix.next, region=side.name)


def _standby_lost(serving: Side, lost: Side) -> Finding:
    """Replicas resume by themselves; a region that served before a failover needs dr_follow.yml."""
    what = f"{lost} is down or cut off, so there is no standby. {serving} is the active region: do not fail over."
    follow = LOOK.format("dr_follow", lost.name or "<the other region>")
    finding = found(
        "RegionUnseen", what, f"when {lost} is back, unless it follows by itself: {follow}", region=lost.name
    )
    return replace(finding, severity=WARNING, notice=OTHER_REGION_SERVES)


def _quorum(side: Side, usable: list[str], lost: list[Finding]) -> Iterator[Finding]:
    """The cure is that of the first node that is ``lost``."""
    needed, count = majority(len(side.nodes)), len(side.nodes)
    if len(usable) < needed:
        what = f"{len(usable)} of {side}'s {count} nodes can be used, and {needed} are needed."
        yield found("QuorumLost", what, lost[0].next, region=side.name)
    elif len(usable) == needed < count:
        what = f"{len(usable)} of {side}'s {count} nodes can be used, just a majority."
        yield found("QuorumAtRisk", what, lost[0].next, region=side.name)


def _serving(side: Side) -> Iterator[Finding]:
    voters = side.voters()
    for node, status in side.nodes.items():
        if not status.reachable:
            yield _unreachable(side, node)
        elif status.trouble and status.trouble != "loading":
            yield _full(side, node)
        elif node not in voters or status.trouble:
            why, cure = _silent_voter(side, node)
            yield found("NodeNotVoting", f"{node} of {side} does not vote: {why}.", cure, region=side.name, node=node)


def _down(side: Side) -> Iterator[Finding]:
    if not side.unseen:
        yield from (_unreachable(side, node) for node, status in side.nodes.items() if not status.reachable)


def _unreachable(side: Side, node: str) -> Finding:
    """The reason of the look, and what a bare connection came to, tell causes apart that look alike to clients."""
    reason, broken = side.nodes[node].reason, side.broken.get(node, "")
    at = side.on(node)
    for pattern, why, cure in _LAST_WORDS:
        if re.search(pattern, side.said.get(node, "")):
            what = f"{node} of {side} does not start: {why}."
            return found("NodeDiskWriteFailed", what, cure.format(node), region=side.name, node=node)
    if reason == "auth":
        why, cure = "refuses the service's password", f"{ZONES} --tags redis_node,app"
    elif broken == REFUSED:
        why, cure = "is not running, though its host answers", f"{at}docker logs --tail 20 {node}; docker start {node}"
    elif broken == SILENT:
        why = "cannot be reached: its host is off, or the network or a firewall is between"
        cure = f"ssh {side.hosts[node]} uptime"
    elif broken == HUNG:
        why = "does not answer, though its host does: it hangs, or the host has no time for it"
        cure = f"{at}uptime; docker restart {node}"
    elif broken:
        why = f"cannot be talked to over TLS: {broken}"
        cure = NEW_CERTIFICATES.format(f"a certificate of {node} is refused")
    else:
        why, cure = f"did not answer in time ({reason})", "holdfast health"
    return found("NodeDown", f"{node} of {side} {why}.", cure, region=side.name, node=node)


def _full(side: Side, node: str) -> Finding:
    trouble = side.nodes[node].trouble
    if "memory" in trouble:
        code = "NodeMemoryNearlyFull"
        cure = f"raise redis_node_maxmemory_bytes in the inventory, then {ZONES} --tags redis_node"
    else:
        code, cure = "NodeDiskWriteFailed", MAKE_ROOM
    return found(code, f"{node} of {side} refuses writes: {trouble}.", cure, region=side.name, node=node)


def _silent_voter(side: Side, node: str) -> tuple[str, str]:
    """Why a node that answers has no vote, and the cure."""
    status, repair = side.nodes[node], f"holdfast repair {node}"
    guard = status.guard
    if status.trouble or status.reason:
        return f"it is {status.trouble or status.reason}", f"{side.on(node)}docker logs --tail 20 {node}"
    if guard is None:
        return "it has no data, or its record of who it is cannot be read", f"holdfast bootstrap; {repair}"
    if status.role == "replica" or guard.region != side.name or guard.node != node:
        cure = RESTORE.replace(HERE, HOST_AT.format(side.hosts[node])).format(node)
        return f"it is a copy of {guard.node} of {guard.region}", cure
    if guard.state == RECOVERING:
        return "it lost data, or its data is in doubt", repair
    if guard.state == FENCED:
        return f"it was closed at region epoch {guard.region_epoch}", "holdfast region status"
    if not status.is_confirmed:
        cure = f"holdfast region confirm --epoch {guard.region_epoch} --confirm {side}"
        return "it was started and waits until the others confirm it, which takes seconds", f"if it stays so: {cure}"
    return f"it is at membership epoch {guard.membership_epoch}, and the others have gone on", repair


def _follows(status: Status) -> bool:
    return status.reachable and status.role == "replica" and status.link == "up"


def _standby(side: Side, other: Side) -> Iterator[Finding]:
    if other.unseen:
        yield _standby_lost(side, other)
        return
    roles = {status.role for status in other.nodes.values() if status.reachable}
    if roles and "replica" not in roles:
        cure = LOOK.format("dr_follow", other.name or "<the other region>")
        yield found("NoStandby", f"{other} does not follow {side}.", cure)
    for node, status in other.nodes.items():
        if not status.reachable:
            yield _unreachable(other, node)
        elif status.role == "replica" and not _follows(status) and side.nodes[node].reachable:
            behind = f", {status.lag_seconds:.0f} s behind" if status.lag_seconds is not None else ""
            why = status.trouble or "the link is down"
            what = f"{node} of {other} does not follow its namesake in {side}{behind}: {why}."
            cure = f"{other.on(node)}docker logs --tail 20 {node}"
            yield found("StandbyBehind", what, cure, region=other.name, node=node)
