"""The filter `upkeep_remaining`: whether the deployment can serve while some of its hosts are down. Pure: no I/O.

Serving takes a quorum, an edge, a name server and, while automatic failover is armed, a source of leases. An outage is
refused only if it stops one of these that works now, so a broken host can always be taken down.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, TypedDict

from holdfast.nodes.guard import VOTING
from holdfast.nodes.status import majority
from holdfast.nodes.switch import latest
from holdfast.region.auto import BLOCKED, PAUSED, AutoStatus
from holdfast.region.lease import ARMED, LEASE_SEC
from holdfast.region.status_json import NodeStatus, RegionStatus, load_votes

from ..region.layout import Regions

#: The states of `holdfast region auto` in which the witness names the active region. A blank witness shows as off.
WITNESS_GRANTS = (ARMED, PAUSED, BLOCKED)
HEALTH = "`holdfast-deploy health -i INVENTORY` shows what is down and how to start it"


class HostReport(TypedDict):
    """What works, as the module upkeep_probe sees it from one host."""

    status: RegionStatus  # empty if the host has none
    auto: AutoStatus
    switches: list[str]  # each local node's automatic failover switch
    modes: list[str]  # the modes that its edge serves
    name_servers: dict[str, bool]  # whether each one answers


class ProbeResult(TypedDict):
    item: str  # the host
    report: HostReport


class Assessment(TypedDict):
    refusals: list[str]
    missing: list[str]  # the plan's lines on what has no substitute


class Finding(NamedTuple):
    """Something that an outage takes away.

    With a ``fix``, the outage is refused; without one, it is a line of the plan.
    """

    text: str
    fix: str = ""


@dataclass(frozen=True)
class Outage:
    """What is down at the same time: whole hosts, or only `<host>/edge` or `<host>/witness`."""

    parts: Sequence[str]

    def stops(self, host: str, service: str = "") -> bool:
        return host in self.parts or f"{host}/{service}" in self.parts


def _is_active(node: NodeStatus) -> bool:
    return node.get("role") == "primary" and node.get("state") in VOTING


class Deployment:
    """The inventory's layout, and what works according to each host's report (module upkeep_probe)."""

    def __init__(self, reports: Mapping[str, HostReport], regions: Regions, witness: str) -> None:
        self.reports, self.regions, self.witness = reports, regions, witness
        self.statuses = [report["status"] for report in reports.values() if report["status"]]
        serving = [(status["serving_epoch"], status["region"]) for status in self.statuses if status["serving_epoch"]]
        self.active = max(serving)[1] if serving else ""
        #: The active region's reports. Its view decides, because a service may be up and yet unreachable from there.
        self.zones = {host: report for host, report in reports.items() if report["status"].get("region") == self.active}
        # Ask the nodes: `holdfast region auto` cannot tell whether it is armed while the witness is down.
        self.armed = not latest(text for report in (self.zones or reports).values() for text in report["switches"]).off

    def without(self, outage: Outage) -> Iterator[Finding]:
        yield from self._name_servers(outage)
        if self.active in self.regions:
            yield from self._quorum(outage)
            yield from self._edges(outage)
            yield from self._leases(outage)
            yield from self._failover(outage)
        elif self.armed and any(_is_active(peer) for status in self.statuses for peer in status["peers"].values()):
            yield Finding(
                "the active region might have no source of leases: it is armed, and none of its hosts reports", HEALTH
            )

    def _stopped_nodes(self, outage: Outage, active: bool) -> set[str]:
        regions = [region for name, region in self.regions.items() if (name == self.active) == active]
        return {node["name"] for region in regions for node in region["nodes"] if outage.stops(node["host"])}

    def _quorum(self, outage: Outage) -> Iterator[Finding]:
        stopped, total = self._stopped_nodes(outage, active=True), len(self.regions[self.active]["nodes"])
        seen = {host: load_votes(report["status"]) for host, report in self.zones.items()}
        staying = [votes for host, votes in seen.items() if not outage.stops(host)]
        stops_a_voter = any(votes.voters.keys() & stopped for votes in seen.values())
        if not stops_a_voter or any(votes.may_stop(stopped) for votes in staying):
            return
        left = max((len(votes.voters.keys() - stopped) for votes in staying), default=0)
        reasons = sorted({reason for votes in staying for reason in votes.explain(votes.why_not.keys() - stopped)})
        yield Finding(
            "; ".join([f"{self.active} would have no quorum: {left} of its {total} nodes would vote", *reasons]),
            HEALTH
            if total - len(stopped) >= majority(total)
            else "Make the other region active first, with dr_failback",
        )

    def _edges(self, outage: Outage) -> Iterator[Finding]:
        region = self.regions[self.active]
        stopped = {one["host"] for one in (*region["nodes"], *region["edges"]) if outage.stops(one["host"], "edge")}
        others = sorted({edge["host"] for edge in region["edges"]} - stopped)
        modes = {host: set(report["modes"]) for host, report in self.zones.items()}
        # A host that has left the inventory or changed its address has no report, and may be serving.
        served = {mode for host in stopped for mode in modes.get(host, ("cp", "ap"))}
        lost = " or ".join(sorted(served.difference(*(modes.get(host, ()) for host in others)))).upper()
        if lost and others:
            yield Finding(
                f"no edge would serve {lost} requests: the edge or app instances of {', '.join(others)} are not ready",
                HEALTH,
            )
        elif lost:
            yield Finding(f"ALL REQUESTS FAIL: {self.active} has no other edge")

    def _name_servers(self, outage: Outage) -> Iterator[Finding]:
        answers = [answer for report in self.reports.values() for answer in report["name_servers"].items()]
        working = {host for host, answered in answers if answered}
        if not working or not all(map(outage.stops, working)):
            return
        if others := sorted({host for host, _ in answers if not outage.stops(host)}):
            fix = "Start it with `holdfast-deploy names -i INVENTORY`"
            yield Finding(f"no name server would answer: there is no response from {', '.join(others)}", fix)
        else:
            yield Finding("DNS LOOKUPS FAIL: there is no other name server")

    def _lease_sources(self, report: HostReport, outage: Outage) -> list[str]:
        """The sources that one zone reaches. See holdfast.region.lease."""
        peers = report["status"]["peers"]
        replicas = {name for name, peer in peers.items() if peer.get("role") == "replica"} - self._stopped_nodes(
            outage, active=False
        )
        grants = {
            "the witness": report["auto"].get("state") in WITNESS_GRANTS and not outage.stops(self.witness, "witness"),
            "the standby": len(replicas) >= majority(len(peers)),
        }
        return [source for source, granted in grants.items() if granted]

    def _leases(self, outage: Outage) -> Iterator[Finding]:
        for host, report in self.zones.items():
            sources = self._lease_sources(report, Outage(()))
            if self.armed and sources and not outage.stops(host) and not self._lease_sources(report, outage):
                confirm = "" if "the witness" in sources else f" --confirm {self.active}"
                yield Finding(
                    (
                        f"{host} would stop serving within {LEASE_SEC:g} s: "
                        "automatic failover is armed, and it gets leases only from "
                    )
                    + " and ".join(sources),
                    f"{HEALTH}. Or disarm it on {host}: `sudo holdfast region auto off{confirm}`",
                )
                return

    def _failover(self, outage: Outage) -> Iterator[Finding]:
        stopped, total = self._stopped_nodes(outage, active=False), len(self.regions[self.active]["nodes"])
        if total - len(stopped) < majority(total):
            yield Finding(
                "there is no standby to fail over to" + (", and leases depend on the witness" if self.armed else "")
            )
        if self.armed and outage.stops(self.witness, "witness"):
            yield Finding("there is no witness, and leases depend on the standby")


def upkeep_remaining(
    results: Sequence[ProbeResult], outages: Sequence[Sequence[str]], regions: Regions, witness: str
) -> Assessment:
    """Judges each of ``outages`` separately.

    ``results``: those of a loop of upkeep_probe over the hosts. ``witness``: its host, or empty.
    """
    deployment = Deployment({result["item"]: result["report"] for result in results}, regions, witness)
    findings = [(", ".join(parts), finding) for parts in outages for finding in deployment.without(Outage(parts))]
    return {
        "refusals": [f"Without {down}, {text}. {fix}." for down, (text, fix) in findings if fix],
        "missing": [f"while {down} is down, {text}" for down, (text, fix) in findings if not fix],
    }


FILTERS = {"upkeep_remaining": upkeep_remaining}
