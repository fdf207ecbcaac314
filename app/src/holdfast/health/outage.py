"""Collapses the findings about a lost region's hosts, edges and exporters into one. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from .findings import Finding

#: These findings are reported for the surviving region, but are caused by the loss of the other region.
_REPLICATION = ("NoStandby", "StandbyBehind")
#: Labels that name a host.
_HOST_LABELS = ("instance", "host")


def without_symptoms(
    findings: Sequence[Finding], regions: Mapping[str, str], alive: Collection[str] = ()
) -> list[Finding]:
    """Drop the findings that are only symptoms of a RegionUnseen finding.

    ``regions``: a host's name or address -> its region. Alert labels supply the regions of further hosts.
    ``alive``: regions in which a host reported. They may be partitioned but are not down, so their findings stay.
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
