"""Diagnoses problems from the node statuses of both regions, and suggests fixes. Pure: no I/O, no clock."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from ..nodes.guard import Guard
from ..nodes.status import Status, majority
from ..nodes.voting import EXPLANATIONS, Votes, WhyNot, polled_votes
from ..region.opening import TWO_REGIONS, UNCONFIRMED, history, promotion_begun, why_closed
from ..region.switchover import too_late
from .codes import CODES
from .findings import WARNING, Finding, detected

#: Results of a connection probe (probe.py). A TLS failure is reported as a message instead.
REFUSED, SILENT, HUNG = "refused", "silent", "hung"
#: The host answers pings, but connection attempts time out.
UNACCEPTED = "unaccepted"
#: Faults of the link: the node replies only in small packets, or its silent host is talking to other nodes.
LARGE_LOST, CUT = "mtu", "cut"
PLAYBOOK = "ansible-playbook {} -i inventories/<env>"
DRY_RUN = PLAYBOOK.format("runbooks/{}.yml") + " --check -e to={} -e '{{reason: dry run during an incident}}'"
ZONES = PLAYBOOK.format("playbooks/zones.yml")
PREFLIGHT = PLAYBOOK.format("playbooks/preflight.yml")
NEW_CERTIFICATES = PLAYBOOK.format("runbooks/rotate_certificates.yml") + " -e renew=leaves -e '{{reason: {}}}'"
FREE_DISK_SPACE = PLAYBOOK.format("playbooks/leftovers.yml")
#: Placeholder for the inventory name of the host where the command runs.
HERE = "<this host>"
#: Placeholder for the inventory name of the host with the given address.
HOST_AT = "<host at {}>"
RESTORE = PLAYBOOK.format("runbooks/restore_node.yml") + (
    f" -e host={HERE} -e node={{}} -e to=nothing -e '{{{{reason: the node data is unusable}}}}'"
)
#: (log pattern, cause, fix) for a node that fails to start. The fix may have a placeholder for the node's name.
_STARTUP_FAILURES = (
    (r"AOF write error|No space left on device", "its disk is full or failing", FREE_DISK_SPACE),
    (
        r"is damaged at byte|Bad file format|Unexpected end of file|Unrecoverable error reading|refused to start",
        "its data is missing or corrupt",
        RESTORE,
    ),
)


@dataclass(frozen=True, slots=True)
class RegionView:
    """One region as seen from this host.

    ``name``: '' if it is not configured. ``hosts``: node -> address.
    ``probes``: node -> the result of its connection probe.
    ``log_tails``: node -> the end of its log, for local nodes that are stopped or have just started.
    ``alone``: there is no other region, so a restarted node needs no confirmation.
    """

    name: str
    nodes: Mapping[str, Status]
    hosts: Mapping[str, str]
    probes: Mapping[str, str] = field(default_factory=dict)
    log_tails: Mapping[str, str] = field(default_factory=dict)
    alone: bool = False

    def __str__(self) -> str:
        return self.name or "the other region"

    @property
    def silent(self) -> bool:
        """Whether all nodes are unreachable."""
        return bool(self.nodes) and not any(status.reachable for status in self.nodes.values())

    @property
    def unseen(self) -> bool:
        """Whether all nodes and their hosts are unreachable."""
        return self.silent and all(self.probes.get(n, SILENT) in (SILENT, CUT) for n in self.nodes)

    def votes(self) -> Votes:
        return polled_votes(self.name, self.nodes, self.alone)

    def voters(self) -> Mapping[str, Guard]:
        return self.votes().voters

    @property
    def epoch(self) -> int:
        """The region epoch of the voting nodes, or 0 if no node votes."""
        return max((guard.region_epoch for guard in self.voters().values()), default=0)

    def usable(self) -> list[str]:
        return [node for node in self.voters() if not self.nodes[node].fault]

    def on(self, node: str) -> str:
        return f"on {self.hosts[node]}: "


def diagnose(here: RegionView, there: RegionView) -> tuple[str, list[Finding]]:
    """Return a description of the active region, and the findings. With one region, ``there`` has no nodes."""
    serving = [side for side in (here, there) if side.epoch]
    if len(serving) == 2:
        return "both regions are active", _split_brain(here, there)
    if not serving:
        return "no region is active", [*_no_active_region(here, there), *_down(here), *_down(there)]
    [side] = serving
    other = there if side is here else here
    usable = side.usable()
    text = f"{side} is active with {len(usable)} of {len(side.nodes)} nodes"
    if other.nodes:
        follow = [n for n, s in other.nodes.items() if _is_replicating(s)]
        text += f"; {len(follow)} of {len(other.nodes)} standby replicas are connected"
    lost = list(_active_node_findings(side))
    return text, [*_quorum(side, usable, lost), *lost, *_damaged(side), *_standby(side, other)]


def _split_brain(here: RegionView, there: RegionView) -> list[Finding]:
    next_epoch = max(here.epoch, there.epoch) + 1
    if here.epoch == there.epoch:
        return [_same_epoch(here, there, here.epoch)]
    low = min(here, there, key=lambda side: side.epoch)
    fix = f"on a host of {low}: holdfast region fence --epoch {next_epoch} --reason 'split brain'"
    summary = f"Split brain: {here} is active at epoch {here.epoch} and {there} at epoch {there.epoch}. Fence {low}."
    return [detected("TwoRegionsServe", summary, fix)]


def _same_epoch(here: RegionView, there: RegionView, epoch: int) -> Finding:
    summary = (
        f"Split brain: {here} and {there} were both active at epoch {epoch}. "
        "Choose the region whose data to keep; the dry run shows what each one holds."
    )
    return detected("TwoRegionsAtOneEpoch", summary, DRY_RUN.format("open_region", "<that region>"), epoch=str(epoch))


def _no_active_region(here: RegionView, there: RegionView) -> Iterator[Finding]:
    newer, older = sorted((history(s.name, s.nodes) for s in (here, there)), key=lambda one: one.order, reverse=True)
    reason, text = why_closed(newer, older)
    if reason == TWO_REGIONS:
        yield _same_epoch(here, there, newer.epoch)
        return
    begun = next((side for side in (here, there) if promotion_begun(side.name, side.nodes)), None)
    for old, new in ((here, there), (there, here)):
        if not new.silent and too_late(old.nodes, new.nodes, old.name):
            begun = new
    silent = next((side for side in (here, there) if side.silent), None)
    if silent and silent.unseen and (begun or reason != UNCONFIRMED):
        other = there if silent is here else here
        yield _region_unreachable(silent, other, "open_region" if newer.epoch and not begun else "dr_failover")
        if other.unseen:
            yield _region_unreachable(other, silent, "")
    elif begun:
        fix = DRY_RUN.format("dr_failover", begun)
        yield detected("NoRegionServes", f"The promotion of {begun} was interrupted.", fix)
    elif newer.epoch and (reason == UNCONFIRMED or not silent):
        yield detected("NoRegionServes", f"No region is active: {text}.", DRY_RUN.format("open_region", newer.region))
    elif silent:
        state = "unreachable from here" if LARGE_LOST in silent.probes.values() else "down"
        yield detected("NoRegionServes", f"All nodes in {silent} are {state}.", next(_down(silent)).next)
    elif not any(status.guard for status in (*here.nodes.values(), *there.nodes.values())):
        yield detected("NoRegionServes", "No node has been initialized.", ZONES)
    else:
        yield detected("NoRegionServes", "Every node is fenced or a replica.", "holdfast region status")


def _region_unreachable(side: RegionView, other: RegionView, runbook: str) -> Finding:
    """Report an unreachable region while none is active. Suggest ``runbook`` to activate ``other`` if that is up."""
    summary = f"No node in {side} is reachable from here: a region outage or a network partition."
    if other.nodes and not other.silent:
        return detected(
            "RegionUnseen", summary, DRY_RUN.format(runbook, other.name or "<the other region>"), region=side.name
        )
    fix = next(_down(other), None) or _unreachable(side, next(iter(side.nodes)))
    return detected("RegionUnseen", f"{summary} No other region can take over.", fix.next, region=side.name)


def _standby_lost(serving: RegionView, lost: RegionView) -> Finding:
    """Report an unreachable standby region.

    When it returns, replicas resume by themselves, but a region that was active before a failover needs dr_follow.yml.
    """
    summary = f"{lost} is unreachable, so there is no standby. {serving} is the active region: do not fail over."
    follow = DRY_RUN.format("dr_follow", lost.name or "<the other region>")
    finding = detected(
        "RegionUnseen",
        summary,
        f"when {lost} is back, unless replication resumes by itself: {follow}",
        region=lost.name,
    )
    return replace(finding, severity=WARNING, notice=CODES["RegionUnseen"][-1])


def _quorum(side: RegionView, usable: list[str], lost: list[Finding]) -> Iterator[Finding]:
    """Report a quorum that is lost or at risk, with the fix for the first ``lost`` node."""
    needed, count = majority(len(side.nodes)), len(side.nodes)
    if len(usable) < needed:
        summary = f"{len(usable)} of {count} nodes in {side} are usable; a quorum needs {needed}."
        yield detected("QuorumLost", summary, lost[0].next, region=side.name)
    elif len(usable) == needed < count:
        summary = f"{len(usable)} of {count} nodes in {side} are usable, the minimum for a quorum."
        yield detected("QuorumAtRisk", summary, lost[0].next, region=side.name)


def _active_node_findings(side: RegionView) -> Iterator[Finding]:
    voters = side.voters()
    for node, status in side.nodes.items():
        if not status.reachable:
            yield _unreachable(side, node)
        elif status.fault and status.fault != "loading":
            yield _rejects_writes(side, node)
        elif node not in voters or status.fault:
            reason, fix = _not_voting_reason(side, node)
            yield detected(
                "NodeNotVoting", f"{node} in {side} cannot vote: {reason}.", fix, region=side.name, node=node
            )


def _damaged(side: RegionView) -> Iterator[Finding]:
    for node, status in side.nodes.items():
        if status.damaged:
            summary = f"Damaged data was found on {node} in {side}."
            yield detected("NodeDamaged", summary, f"holdfast repair {node} --suspect", region=side.name, node=node)


def _down(side: RegionView) -> Iterator[Finding]:
    if not side.unseen:
        yield from (_unreachable(side, node) for node, status in side.nodes.items() if not status.reachable)


def _unreachable(side: RegionView, node: str) -> Finding:
    """Diagnose an unreachable node from its log, the poll's error and the connection probe."""
    reason, probe = side.nodes[node].reason, side.probes.get(node, "")
    on_host = side.on(node)
    for pattern, cause, fix in _STARTUP_FAILURES:
        if re.search(pattern, side.log_tails.get(node, "")):
            summary = f"{node} in {side} fails to start: {cause}."
            return detected("NodeDiskWriteFailed", summary, fix.format(node), region=side.name, node=node)
    if reason == "auth":
        cause, fix = "rejects the service's password", f"{ZONES} --tags redis_node,app"
    elif probe == REFUSED:
        cause, fix = "is not running, but its host is up", f"{on_host}docker logs --tail 20 {node}; docker start {node}"
    elif probe == SILENT:
        cause = "is unreachable: its host is down, or the network or a firewall blocks it"
        fix = f"ssh {side.hosts[node]} uptime"
    elif probe in (LARGE_LOST, CUT):
        cause, fix = "is unreachable over a broken link", f"ping -c 3 {side.hosts[node]}"
    elif probe == UNACCEPTED:
        cause = "accepts no connections, but its host is up: a firewall blocks its port, or the node is hung"
        fix = f"{on_host}timeout 5 docker exec {node} redis-cli ping || docker restart {node}"
    elif probe == HUNG:
        cause = "is not responding, but its host is up: the node is hung, or the host is overloaded"
        fix = f"{on_host}uptime; docker restart {node}"
    elif probe:
        cause = f"fails the TLS handshake: {probe}"
        fix = NEW_CERTIFICATES.format(f"TLS to {node} fails")
    else:
        cause, fix = f"did not respond in time ({reason})", "holdfast health"
    return detected("NodeDown", f"{node} in {side} {cause}.", fix, region=side.name, node=node)


def _rejects_writes(side: RegionView, node: str) -> Finding:
    fault = side.nodes[node].fault
    if "memory" in fault:
        code = "NodeMemoryNearlyFull"
        fix = f"after raising redis_node_maxmemory_bytes in the inventory: {ZONES} --tags redis_node"
    else:
        code, fix = "NodeDiskWriteFailed", FREE_DISK_SPACE
    return detected(code, f"{node} in {side} rejects writes: {fault}.", fix, region=side.name, node=node)


def _not_voting_reason(side: RegionView, node: str) -> tuple[str, str]:
    """Return why a reachable node cannot vote, and the fix."""
    status, repair = side.nodes[node], f"holdfast repair {node}"
    if status.fault or status.reason:
        return f"it is {status.fault or status.reason}", f"{side.on(node)}docker logs --tail 20 {node}"
    restore = RESTORE.replace(HERE, HOST_AT.format(side.hosts[node])).format(node)
    epoch = status.guard.region_epoch if status.guard else 0
    fixes = {
        WhyNot.NO_GUARD: f"holdfast bootstrap; {repair}",
        WhyNot.REPLICA: restore,
        WhyNot.FOREIGN: restore,
        WhyNot.FENCED: "holdfast region status",
        WhyNot.REPLACED: f"finish replace_host, or if {side.hosts[node]} is the right host: {repair} --suspect",
        WhyNot.UNCONFIRMED: f"if this persists: holdfast region confirm --epoch {epoch} --confirm {side}",
        WhyNot.UNVERIFIED: f"if this persists: {repair}",
    }
    why = side.votes().why_not[node]
    return f"it {EXPLANATIONS[why]}", fixes.get(why, repair)


def _is_replicating(status: Status) -> bool:
    return status.reachable and status.role == "replica" and status.link == "up"


def _standby(side: RegionView, other: RegionView) -> Iterator[Finding]:
    if other.unseen:
        yield _standby_lost(side, other)
        return
    roles = {status.role for status in other.nodes.values() if status.reachable}
    if roles and "replica" not in roles:
        fix = DRY_RUN.format("dr_follow", other.name or "<the other region>")
        yield detected("NoStandby", f"{other} is not replicating from {side}.", fix)
    for node, status in other.nodes.items():
        if not status.reachable:
            yield _unreachable(other, node)
        elif status.role == "replica" and not _is_replicating(status) and side.nodes[node].reachable:
            behind = f" ({status.lag_seconds:.0f} s behind)" if status.lag_seconds is not None else ""
            reason = status.fault or "the replication link is down"
            summary = f"Replica {node} in {other} is not replicating from its primary in {side}{behind}: {reason}."
            fix = f"{other.on(node)}docker logs --tail 20 {node}"
            yield detected("StandbyBehind", summary, fix, region=other.name, node=node)
