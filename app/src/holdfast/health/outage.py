"""Collapses the findings about a lost region's hosts, edges and exporters into one. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from .findings import Finding

#: Reported about the surviving region, but caused by the loss of the other.
_REPLICATION = ("NoStandby", "StandbyBehind")
#: Labels that name a host.
_HOST_LABELS = ("instance", "host")


def without_symptoms(
    findings: Sequence[Finding], regions: Mapping[str, str], alive: Collection[str] = ()
) -> list[Finding]:
    """Drops the findings that a RegionUnseen among them explains.

    ``regions``: a host's name or address -> its region; the labels of alerts add to it.
    ``alive``: regions with a host that reported. They are at most cut off, so their findings stay.
    """
    lost = {one.node[0] for one in findings if one.code == "RegionUnseen" and one.confirmed} - {"", *alive}
    if not lost:
        return list(findings)
    labelled = {one.labels["instance"]: one.node[0] for one in findings if "instance" in one.labels and one.node[0]}
    known = {**labelled, **regions}

    def explained(finding: Finding) -> bool:
        hosts = (finding.labels[name] for name in _HOST_LABELS if name in finding.labels)
        return finding.code in _REPLICATION or not lost.isdisjoint({finding.node[0], *map(known.get, hosts)})

    return [one for one in findings if one.code == "RegionUnseen" or not explained(one)]
