# ruff: noqa: E501
"""The findings that `holdfast health` detects itself. Each has a page, docs/alerts/<code>.md.

cli/holdfast_cli/dev/alert_pages.py generates the values from the alert rules. To add a finding, add its name and run it.
"""

#: Code -> (severity, impact). An alert whose impact depends on the situation has further impacts.
CODES: dict[str, tuple[str, ...]] = {
    "CircuitBreakerOpen": ("warning", "Minor. The other nodes are serving. With three nodes, one more failure loses quorum and stops CP mode."),
    "ContainerDown": ("warning", "Minor. Another container or zone takes over."),
    "HostDown": ("warning", "Minor. The other zones are serving."),
    "HostDrift": ("warning", "Depends on the difference. The host may not serve, now or after its next boot."),
    "HostDriftCritical": ("critical", "Acknowledged writes can be lost, or the host or its data is unprotected."),
    "LinkBroken": ("warning", "A zone that reaches no quorum stops serving CP mode. Replication over the link lags."),
    "MonitoringBroken": ("warning", "None for clients. Alerts may be missed."),
    "NoRegionServes": ("critical", "Total outage."),
    "NoStandby": ("warning", "None now. If the active region is lost, its data can be recovered only from backups."),
    "NodeDiskWriteFailed": ("critical", "The node cannot rewrite its append-only file, which keeps growing. It stops accepting writes once an append fails too."),
    "NodeDamaged": ("critical", "None in CP mode while the other nodes are intact. The node's AP data and its backups may be wrong."),
    "NodeDown": ("warning", "Minor. The other nodes are serving."),
    "NodeMemoryNearlyFull": ("warning", "None below the memory limit. At the limit, the node rejects writes."),
    "NodeNotVoting": ("warning", "None, as long as the other nodes form a quorum."),
    "QuorumAtRisk": ("warning", "None yet. One more node failure loses quorum and stops CP mode."),
    "QuorumLost": ("critical", "All CP requests fail with `no_quorum`. AP mode keeps serving."),
    "RegionUnseen": ("critical", "Outage, if this was the active region and clients cannot reach it either.", "None while the other region is active."),
    "RunbookAtWork": ("warning", "Depends on the runbook; its header describes the impact on clients."),
    "StandbyBehind": ("warning", "None now. A failover would lose the unreplicated writes."),
    "TwoRegionsAtOneEpoch": ("critical", "Total outage. Both regions stay fenced so that their data diverges no further."),
    "TwoRegionsServe": ("critical", "Clients see only the writes made in their own region. The diverged data must be merged manually."),
    "VersionsDiffer": ("warning", "None, unless the versions behave differently."),
    "ZoneNotReady": ("warning", "A few milliseconds of extra latency: other zones serve this zone's requests."),
}  # fmt: skip
