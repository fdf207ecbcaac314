"""Tells a broken link from a broken node, by comparing probes. Pure: no I/O, no clock.

A link is blamed only on evidence that its far end is alive. Without any, the finding remains NodeDown.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from .diagnosis import CUT, LARGE_LOST, PREFLIGHT, SILENT, UNACCEPTED
from .findings import Finding, detected

#: Redis counts idle time in whole seconds. A probe takes two to give up, so a host that was down by then exceeds this.
_ACTIVE_IDLE_SEC = 1


@dataclass(frozen=True, slots=True)
class Probe:
    """An attempt of the host ``source`` to reach a node. ``result``: '' if it replied, otherwise see probe.reach."""

    source: str
    region: str
    node: str
    host: str
    address: str
    result: str


def partly_connected(address: str, client_lists: Collection[Sequence[Mapping[str, str]]]) -> bool:
    """Whether the host at ``address`` is sending commands to some nodes but not all, given each node's CLIENT LIST."""

    def active(client: Mapping[str, str]) -> bool:
        # Redis counts what it sends as activity, even if that never arrives. It sends unprompted to a replica (flag S),
        # and when a blocking read ends.
        if "S" in client["flags"] or client["cmd"] == "xread":
            return False
        return client["addr"].rpartition(":")[0].strip("[]") == address and int(client["idle"]) <= _ACTIVE_IDLE_SEC

    heard = [any(map(active, clients)) for clients in client_lists]
    return any(heard) and not all(heard)


def sees_only_itself(probes: Sequence[Probe]) -> bool:
    """Whether the probing host reaches its own nodes, and not even the hosts of the others in its region."""
    own = [probe for probe in probes if probe.host == probe.source]
    others = [probe for probe in probes if probe not in own]
    has_neighbours = any(probe.region == mine.region for probe in others for mine in own)
    return has_neighbours and all(probe.result == SILENT for probe in others)


def broken_links(probes: Sequence[Probe]) -> dict[Probe, str]:
    """Return the probes that failed because of the network, each with its fault: LARGE_LOST or CUT."""
    alive = {(probe.host, probe.node) for probe in probes if probe.source == probe.host and not probe.result}
    faults = {}
    for probe in probes:
        if probe.result in (LARGE_LOST, CUT):
            faults[probe] = probe.result
        # A late reply does not count: an overloaded node answers some hosts in time and others not.
        elif probe.result in (SILENT, UNACCEPTED) and (probe.host, probe.node) in alive:
            faults[probe] = CUT
    return faults


def link_findings(probes: Sequence[Probe]) -> Iterator[Finding]:
    """Yield one finding for each kind of fault, however many links have it."""
    faults = broken_links(probes)
    if lossy := [probe for probe, fault in faults.items() if fault == LARGE_LOST]:
        summary = (
            f"The network drops large packets {_between(lossy)}. The nodes answer in small ones: do not restart them. "
            "Lower the hosts' MTU and docker_engine_mtu (docs/networks.md)."
        )
        yield detected("LinkBroken", summary, PREFLIGHT, fault=LARGE_LOST)
    if cut := [probe for probe, fault in faults.items() if fault == CUT]:
        summary = f"The network or a firewall blocks connections {_between(cut)}. The hosts are up."
        yield detected("LinkBroken", summary, f"on {cut[0].source}: ping -c 3 {cut[0].address}", fault=CUT)


def _between(probes: Sequence[Probe]) -> str:
    """Name the links, starting with the host that most of them share: "between b1 and a1, c1"."""
    links = sorted({(min(probe.source, probe.host), max(probe.source, probe.host)) for probe in probes})
    parts = []
    while links:
        [(shared, _count)] = Counter(host for link in links for host in link).most_common(1)
        peers = [second if first == shared else first for first, second in links if shared in (first, second)]
        parts.append(f"between {shared} and {', '.join(peers)}")
        links = [link for link in links if shared not in link]
    return "; ".join(parts)
