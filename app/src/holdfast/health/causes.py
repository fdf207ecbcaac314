"""Finds the likely cause of each finding among the others. Pure: no I/O, no clock.

``RULES`` says what can cause what. No finding is dropped, so a wrong guess only puts one under the wrong heading.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from .diagnosis import SILENT
from .drift import is_offline
from .findings import CRITICAL, HOST_LOCAL, Finding
from .links import Probe, broken_links


class Scope:
    """Knows where each finding is. Its public methods say whether ``cause`` extends to ``effect``."""

    def __init__(
        self, findings: Sequence[Finding], probes: Sequence[Probe], regions: Mapping[str, str], alive: Collection[str]
    ) -> None:
        self._probes, self._faults, self._alive = probes, broken_links(probes), alive
        #: Nodes with a failure that no link explains.
        self._failed = {(probe.region, probe.node) for probe in probes if probe.result and probe not in self._faults}
        self._names = {probe.address: probe.host for probe in probes}
        labelled = [(one.node, one.labels["instance"]) for one in findings if "instance" in one.labels]
        placed = [*labelled, *(((probe.region, probe.node), probe.host) for probe in probes)]
        self._hosts = {(region, node): host for (region, node), host in placed if node}
        self._regions = {host: region for (region, _node), host in placed if region} | dict(regions)

    def _host(self, finding: Finding) -> str:
        named = finding.labels.get("instance") or finding.labels.get("host")
        if not named and finding.code in HOST_LOCAL and self._probes:  # only a merged report labels these
            return self._probes[0].source
        return self._names.get(named, named) if named else self._hosts.get(finding.node, "")

    def _region(self, finding: Finding) -> str:
        return finding.labels.get("region") or self._regions.get(self._host(finding), "")

    def _crossing(self, link: Finding) -> list[Probe]:
        return [probe for probe, fault in self._faults.items() if fault == link.labels.get("fault")]

    def anywhere(self, _cause: Finding, _effect: Finding) -> bool:
        return True

    def same_region(self, cause: Finding, effect: Finding) -> bool:
        return self._region(cause) == self._region(effect)

    def same_zone(self, cause: Finding, effect: Finding) -> bool:
        zone = cause.labels.get("zone")
        return zone is not None and zone == effect.labels.get("zone") and self.same_region(cause, effect)

    def same_host(self, cause: Finding, effect: Finding) -> bool:
        return self._host(cause) == self._host(effect) != ""

    def same_node(self, cause: Finding, effect: Finding) -> bool:
        return cause.node == effect.node

    def node_or_replica(self, cause: Finding, effect: Finding) -> bool:
        """A replica has the name of its primary."""
        return cause.labels.get("node") == effect.labels.get("node")

    def same_fix(self, cause: Finding, effect: Finding) -> bool:
        return cause.next == effect.next

    def cp_mode(self, _cause: Finding, effect: Finding) -> bool:
        return effect.labels.get("mode") == "cp"

    def its_edge(self, cause: Finding, effect: Finding) -> bool:
        return cause.labels.get("container") == "edge" and self.same_host(cause, effect)

    def its_replicator(self, cause: Finding, effect: Finding) -> bool:
        return cause.labels.get("container") == "app_replicate" and self.same_region(cause, effect)

    def on_offline_host(self, cause: Finding, effect: Finding) -> bool:
        return is_offline(cause) and self.same_host(cause, effect)

    def on_lost_host(self, cause: Finding, effect: Finding) -> bool:
        """A host that responds to a probe is not lost: only its exporter or SSH has failed."""
        responds = any(probe.host == self._host(cause) and probe.result != SILENT for probe in self._probes)
        return not responds and self.same_host(cause, effect)

    def region_is_lost(self, cause: Finding, _effect: Finding) -> bool:
        """A region in which a host responds may be partitioned, but is not lost."""
        return self._region(cause) not in ("", *self._alive)

    def in_lost_region(self, cause: Finding, effect: Finding) -> bool:
        return self.region_is_lost(cause, effect) and self.same_region(cause, effect)

    def at_either_end(self, cause: Finding, effect: Finding) -> bool:
        """On a host at an end of the link, unless it is about a node that has also failed in another way."""
        if effect.code in HOST_LOCAL and "proxy" not in effect.labels:  # seen on the host itself, not by an edge
            return False
        ends = {host for probe in self._crossing(cause) for host in (probe.source, probe.host)}
        return self._host(effect) in ends and effect.node not in self._failed

    def node_behind(self, cause: Finding, effect: Finding) -> bool:
        behind = {(probe.region, probe.node) for probe in self._crossing(cause)}
        return effect.node in behind and self.at_either_end(cause, effect)

    def region_behind(self, cause: Finding, effect: Finding) -> bool:
        hosts = {probe.host for probe in self._probes if probe.region == self._region(effect)}
        return bool(hosts) and hosts <= {probe.host for probe in self._crossing(cause)}

    def between_its_zones(self, cause: Finding, effect: Finding) -> bool:
        """Alerts name the node that is called, not the caller. A zone that is cut off raises them for every node."""
        regions = {probe.region for probe in self._crossing(cause) if self._regions.get(probe.source) == probe.region}
        return self._region(effect) in regions and effect.node not in self._failed


class Rule(NamedTuple):
    """A finding with the code ``cause`` explains those with a code in ``effects`` (None: any) within ``scope``."""

    cause: str
    effects: tuple[str, ...] | None
    scope: Callable[[Scope, Finding, Finding], bool]


_QUORUM = ("QuorumAtRisk", "QuorumLost")
_REPLICATION = ("NoStandby", "StandbyBehind")
_FAILING_REQUESTS = ("HighErrorRate", "ErrorBudgetBurns", "ServiceDown")
_FAILING_CALLS = ("CircuitBreakerOpen", "ConnectionFailures", "BreakerFlaps", "HighStaleness")
_NODE_UNREACHABLE = (*_FAILING_CALLS, "BackupTooOld")
_HOST_UNREACHABLE = ("EdgeDown", "ZoneNotReady", "TargetDown", "NameServerDown", "LogsNotArriving", "MonitoringBroken")

#: Deeper causes come first. A code never explains itself or one that is listed before it, so there are no cycles.
RULES = (
    Rule("HostDrift", ("NodeDown", *_NODE_UNREACHABLE, *_HOST_UNREACHABLE), Scope.on_offline_host),
    Rule("LinkBroken", ("NodeDown",), Scope.node_behind),
    Rule("LinkBroken", ("HostDown", "StandbyBehind", *_NODE_UNREACHABLE, *_HOST_UNREACHABLE), Scope.at_either_end),
    Rule("LinkBroken", (*_FAILING_CALLS, "SlowRequests"), Scope.between_its_zones),
    Rule("LinkBroken", ("RegionUnseen",), Scope.region_behind),
    Rule("RegionUnseen", None, Scope.in_lost_region),
    Rule("RegionUnseen", _REPLICATION, Scope.region_is_lost),
    Rule("HostDown", ("NodeDown", "NodeDownForADay", *_NODE_UNREACHABLE, *_HOST_UNREACHABLE), Scope.on_lost_host),
    Rule("ContainerDown", ("EdgeDown",), Scope.its_edge),
    Rule("ContainerDown", ("HighStaleness",), Scope.its_replicator),
    Rule("NodeDiskWriteFailed", ("NodeDown", *_NODE_UNREACHABLE), Scope.same_node),
    Rule("NodeDiskWriteFailed", _QUORUM, Scope.same_region),
    Rule("NodeDown", ("NodeDownForADay", *_NODE_UNREACHABLE), Scope.same_node),
    Rule("NodeDown", ("HighStaleness",), Scope.same_zone),
    Rule("NodeDown", ("StandbyBehind",), Scope.node_or_replica),
    Rule("NodeDown", _QUORUM, Scope.same_region),
    Rule("NodeDown", ("NoRegionServes",), Scope.same_fix),
    Rule("NodeNotVoting", _QUORUM, Scope.same_region),
    Rule("NodeMemoryNearlyFull", _QUORUM, Scope.same_fix),
    Rule("NoRegionServes", (*_FAILING_REQUESTS, *_REPLICATION), Scope.anywhere),
    Rule("QuorumLost", _FAILING_REQUESTS, Scope.cp_mode),
)
_DEPTH = {rule.cause: position for position, rule in enumerate(RULES)}
#: These copy their command from a NodeDown finding, so they follow when that gets the command of its cause.
_COPIED_FIX = ("NoRegionServes", *_QUORUM)


def explain(
    findings: Sequence[Finding], probes: Sequence[Probe], regions: Mapping[str, str], alive: Collection[str]
) -> tuple[Finding, ...]:
    """Set the root ``cause`` of each of the deduplicated ``findings`` that has one.

    ``regions``: a host's name or address -> its region. ``alive``: the regions in which a host responds.
    """
    scope = Scope(findings, probes, regions, alive)
    known = {finding.identity: finding for finding in findings}

    @cache
    def root(identity: tuple[str, ...]) -> Finding:
        effect = known[identity]
        roots = [
            root(cause.identity)
            for rule in RULES
            if _applies(rule, effect.code)
            for cause in findings
            if cause.code == rule.cause and rule.scope(scope, cause, effect)
        ]
        # An outage with several independent causes, such as a lost quorum, belongs under none of them.
        if not roots or (effect.severity == CRITICAL and any(other is not roots[0] for other in roots)):
            return effect
        return roots[0]

    fixes = {one.next: root(one.identity).next for one in findings if one.code == "NodeDown"}
    explained = []
    for finding in findings:
        cause = root(finding.identity)
        fix = fixes.get(finding.next, finding.next) if finding.code in _COPIED_FIX else finding.next
        if finding.code == "NodeDown":  # its own command is a guess, made without knowing the cause
            fix = cause.next
        explained.append(replace(finding, next=fix, cause=None if cause is finding else cause.identity))
    return tuple(explained)


def _applies(rule: Rule, code: str) -> bool:
    return (rule.effects is None or code in rule.effects) and _DEPTH[rule.cause] < _DEPTH.get(code, len(RULES))
