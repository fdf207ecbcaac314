"""What the nodes of both regions show to be wrong, and what puts it right. Pure: no I/O, no clock."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from ..nodes.guard import FENCED, RECOVERING, VOTING, Guard
from ..nodes.status import Status, majority
from ..region.opening import TWO_REGIONS, UNCONFIRMED, history, promotion_begun, why_closed
from ..region.switchover import too_late
from .codes import CODES
from .findings import WARNING, Finding, found

#: What a connection to a node's address comes to, besides what is wrong with TLS, which is said in its own words.
REFUSED, SILENT, HUNG = "refused", "silent", "hung"
PLAYBOOK = "ansible-playbook {} -i inventories/<env>"
LOOK = PLAYBOOK.format("runbooks/{}.yml") + " --check -e to={} -e '{{reason: dry run during an incident}}'"
ZONES = PLAYBOOK.format("playbooks/zones.yml")
NEW_CERTIFICATES = PLAYBOOK.format("runbooks/rotate_certificates.yml") + " -e renew=leaves -e '{{reason: {}}}'"
MAKE_ROOM = PLAYBOOK.format("playbooks/leftovers.yml")
#: Stands for the name that the inventory gives the host where the command was run.
HERE = "<this host>"
#: Stands for the inventory name of the host with that address.
HOST_AT = "<host at {}>"
RESTORE = PLAYBOOK.format("runbooks/restore_node.yml") + (
    f" -e host={HERE} -e node={{}} -e to=nothing -e '{{{{reason: the node data is unusable}}}}'"
)
#: What a node that does not start says last, why that is, and the cure, with a place for the node.
_LAST_WORDS = (
    (r"AOF write error|No space left on device", "its disk is full or failing", MAKE_ROOM),
    (
        r"is damaged at byte|Bad file format|Unexpected end of file|Unrecoverable error reading|refused to start",
        "its data is missing or corrupt",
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
        return "both regions are active", _two(here, there)
    if not serving:
        return "no region is active", [*_none(here, there), *_down(here), *_down(there)]
    [side] = serving
    other = there if side is here else here
    usable = side.usable()
    words = f"{side} is active with {len(usable)} of {len(side.nodes)} nodes"
    if other.nodes:
        follow = [n for n, s in other.nodes.items() if _follows(s)]
        words += f"; {len(follow)} of {len(other.nodes)} standby replicas are connected"
    lost = list(_serving(side))
    return words, [*_quorum(side, usable, lost), *lost, *_standby(side, other)]


def _two(here: Side, there: Side) -> list[Finding]:
    above = max(here.epoch, there.epoch) + 1
    if here.epoch == there.epoch:
        return [_one_epoch(here, there, here.epoch)]
    low = min(here, there, key=lambda side: side.epoch)
    cure = f"on a host of {low}: holdfast region fence --epoch {above} --reason 'split brain'"
    what = f"Split brain: {here} is active at epoch {here.epoch} and {there} at epoch {there.epoch}. Fence {low}."
    return [found("TwoRegionsServe", what, cure)]


def _one_epoch(here: Side, there: Side, epoch: int) -> Finding:
    what = (
        f"Split brain: {here} and {there} were both active at epoch {epoch}. "
        "Choose the region whose data to keep; the dry run shows what each one holds."
    )
    return found("TwoRegionsAtOneEpoch", what, LOOK.format("open_region", "<that region>"), epoch=str(epoch))


def _none(here: Side, there: Side) -> Iterator[Finding]:
    mine, theirs = sorted((history(s.name, s.nodes) for s in (here, there)), key=lambda one: one.order, reverse=True)
    why, words = why_closed(mine, theirs)
    if why == TWO_REGIONS:
        yield _one_epoch(here, there, mine.epoch)
        return
    begun = next((side for side in (here, there) if promotion_begun(side.name, side.nodes)), None)
    for old, new in ((here, there), (there, here)):
        if not new.silent and too_late(old.nodes, new.nodes, old.name):
            begun = new
    silent = next((side for side in (here, there) if side.silent), None)
    if silent and silent.unseen and (begun or why != UNCONFIRMED):
        other = there if silent is here else here
        yield _unseen(silent, other, "open_region" if mine.epoch and not begun else "dr_failover")
        if other.unseen:
            yield _unseen(other, silent, "")
    elif begun:
        cure = LOOK.format("dr_failover", begun)
        yield found("NoRegionServes", f"The promotion of {begun} was interrupted.", cure)
    elif mine.epoch and (why == UNCONFIRMED or not silent):
        yield found("NoRegionServes", f"No region is active: {words}.", LOOK.format("open_region", mine.region))
    elif silent:
        yield found("NoRegionServes", f"All nodes in {silent} are down.", next(_down(silent)).next)
    elif not any(status.guard for status in (*here.nodes.values(), *there.nodes.values())):
        yield found("NoRegionServes", "No node has been initialized.", ZONES)
    else:
        yield found("NoRegionServes", "Every node is fenced or a replica.", "holdfast region status")


def _unseen(side: Side, other: Side, runbook: str) -> Finding:
    """While no region serves. ``runbook`` makes ``other`` serve, and is suggested only if a node there answers."""
    what = f"No node in {side} is reachable from here: a region outage or a network partition."
    if other.nodes and not other.silent:
        return found("RegionUnseen", what, LOOK.format(runbook, other.name or "<the other region>"), region=side.name)
    fix = next(_down(other), None) or _unreachable(side, next(iter(side.nodes)))
    return found("RegionUnseen", f"{what} No other region can take over.", fix.next, region=side.name)


def _standby_lost(serving: Side, lost: Side) -> Finding:
    """Replicas resume by themselves; a region that served before a failover needs dr_follow.yml."""
    what = f"{lost} is unreachable, so there is no standby. {serving} is the active region: do not fail over."
    follow = LOOK.format("dr_follow", lost.name or "<the other region>")
    finding = found(
        "RegionUnseen", what, f"when {lost} is back, unless replication resumes by itself: {follow}", region=lost.name
    )
    return replace(finding, severity=WARNING, notice=CODES["RegionUnseen"][-1])


def _quorum(side: Side, usable: list[str], lost: list[Finding]) -> Iterator[Finding]:
    """The cure is that of the first node that is ``lost``."""
    needed, count = majority(len(side.nodes)), len(side.nodes)
    if len(usable) < needed:
        what = f"{len(usable)} of {count} nodes in {side} are usable; a quorum needs {needed}."
        yield found("QuorumLost", what, lost[0].next, region=side.name)
    elif len(usable) == needed < count:
        what = f"{len(usable)} of {count} nodes in {side} are usable, the minimum for a quorum."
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
            yield found("NodeNotVoting", f"{node} in {side} cannot vote: {why}.", cure, region=side.name, node=node)


def _down(side: Side) -> Iterator[Finding]:
    if not side.unseen:
        yield from (_unreachable(side, node) for node, status in side.nodes.items() if not status.reachable)


def _unreachable(side: Side, node: str) -> Finding:
    """The reason of the look, and what a bare connection came to, tell causes apart that look alike to clients."""
    reason, broken = side.nodes[node].reason, side.broken.get(node, "")
    at = side.on(node)
    for pattern, why, cure in _LAST_WORDS:
        if re.search(pattern, side.said.get(node, "")):
            what = f"{node} in {side} fails to start: {why}."
            return found("NodeDiskWriteFailed", what, cure.format(node), region=side.name, node=node)
    if reason == "auth":
        why, cure = "rejects the service's password", f"{ZONES} --tags redis_node,app"
    elif broken == REFUSED:
        why, cure = "is not running, but its host is up", f"{at}docker logs --tail 20 {node}; docker start {node}"
    elif broken == SILENT:
        why = "is unreachable: its host is down, or the network or a firewall blocks it"
        cure = f"ssh {side.hosts[node]} uptime"
    elif broken == HUNG:
        why = "is not responding, but its host is up: the node is hung, or the host is overloaded"
        cure = f"{at}uptime; docker restart {node}"
    elif broken:
        why = f"fails the TLS handshake: {broken}"
        cure = NEW_CERTIFICATES.format(f"TLS to {node} fails")
    else:
        why, cure = f"did not respond in time ({reason})", "holdfast health"
    return found("NodeDown", f"{node} in {side} {why}.", cure, region=side.name, node=node)


def _full(side: Side, node: str) -> Finding:
    trouble = side.nodes[node].trouble
    if "memory" in trouble:
        code = "NodeMemoryNearlyFull"
        cure = f"after raising redis_node_maxmemory_bytes in the inventory: {ZONES} --tags redis_node"
    else:
        code, cure = "NodeDiskWriteFailed", MAKE_ROOM
    return found(code, f"{node} in {side} rejects writes: {trouble}.", cure, region=side.name, node=node)


def _silent_voter(side: Side, node: str) -> tuple[str, str]:
    """Why a node that answers has no vote, and the cure."""
    status, repair = side.nodes[node], f"holdfast repair {node}"
    guard = status.guard
    if status.trouble or status.reason:
        return f"it is {status.trouble or status.reason}", f"{side.on(node)}docker logs --tail 20 {node}"
    if guard is None:
        return "it is empty, or its guard is unreadable", f"holdfast bootstrap; {repair}"
    if status.role == "replica" or guard.region != side.name or guard.node != node:
        cure = RESTORE.replace(HERE, HOST_AT.format(side.hosts[node])).format(node)
        return f"it is a replica or a clone of {guard.node} in {guard.region}", cure
    if guard.state == RECOVERING:
        return "its data is lost or cannot be trusted", repair
    if guard.state == FENCED:
        return f"it was fenced at region epoch {guard.region_epoch}", "holdfast region status"
    if not status.is_confirmed:
        cure = f"holdfast region confirm --epoch {guard.region_epoch} --confirm {side}"
        return "it restarted and awaits confirmation, which normally takes seconds", f"if this persists: {cure}"
    return f"its membership epoch {guard.membership_epoch} is behind that of the other nodes", repair


def _follows(status: Status) -> bool:
    return status.reachable and status.role == "replica" and status.link == "up"


def _standby(side: Side, other: Side) -> Iterator[Finding]:
    if other.unseen:
        yield _standby_lost(side, other)
        return
    roles = {status.role for status in other.nodes.values() if status.reachable}
    if roles and "replica" not in roles:
        cure = LOOK.format("dr_follow", other.name or "<the other region>")
        yield found("NoStandby", f"{other} is not replicating from {side}.", cure)
    for node, status in other.nodes.items():
        if not status.reachable:
            yield _unreachable(other, node)
        elif status.role == "replica" and not _follows(status) and side.nodes[node].reachable:
            behind = f" ({status.lag_seconds:.0f} s behind)" if status.lag_seconds is not None else ""
            why = status.trouble or "the replication link is down"
            what = f"Replica {node} in {other} is not replicating from its primary in {side}{behind}: {why}."
            cure = f"{other.on(node)}docker logs --tail 20 {node}"
            yield found("StandbyBehind", what, cure, region=other.name, node=node)
