"""Data types for a host's measurements and the rows of the report. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

#: Container states: VOTES for a voting node, READY for an app instance that takes requests, otherwise RUNS or STOPPED.
READY, VOTES, RUNS, STOPPED = "ready", "votes", "runs", "stopped"
#: Component kinds.
CLIENT, NETWORK, DISK, NODE, EDGE, PROCESSOR = "client", "network", "disk", "node", "edge", "processor"
CP, AP = "cp replica", "ap replica"
#: Placeholder host name, used when only the local host is measured.
HERE = "here"
#: The p99 threshold of the SlowRequests alert.
LIMIT_MS = 500
#: A connect this slow counts as packet loss, because TCP retransmits a lost SYN after one second.
LOST_MS = 900
#: Measurements by name; unavailable ones are omitted. Times are in ms, shares in percent.
Metrics = Mapping[str, float]


@dataclass(frozen=True, slots=True)
class HostSample:
    """One host's measurements. The field names are part of the JSON output.

    ``states``: by container. ``replicas``: by app instance. ``ways`` and ``reads``: TCP connect time and small-read
    time from this host to each node of the region. ``nodes``: disk and latency statistics of the local nodes.
    """

    region: str
    serves: bool
    states: Mapping[str, str] = field(default_factory=dict)
    replicas: Mapping[str, Metrics] = field(default_factory=dict)
    edge: Metrics = field(default_factory=dict)
    ways: Mapping[str, Metrics] = field(default_factory=dict)
    reads: Mapping[str, Metrics] = field(default_factory=dict)
    nodes: Mapping[str, Metrics] = field(default_factory=dict)
    host: Metrics = field(default_factory=dict)

    def as_json(self) -> dict[str, Any]:
        return asdict(self)

    @staticmethod
    def from_json(document: Mapping[str, Any]) -> HostSample:
        return HostSample(**document)


@dataclass(frozen=True, slots=True)
class Component:
    """One row of the report. The field names are part of the JSON output.

    ``figure``: the value compared within a kind, in ms (percent for PROCESSOR), or None if not measured. ``hosts``:
    where it runs, if known; both ends for NETWORK. ``more``: details. ``wrong``: any fault other than latency.
    """

    kind: str
    name: str
    figure: float | None
    more: str
    hosts: tuple[str, ...] = ()
    wrong: str = ""

    @property
    def shown(self) -> str:
        if self.figure is None:
            return "not measured"
        return f"{self.figure:.0f} %" if self.kind == PROCESSOR else ms(self.figure)


def ms(value: float) -> str:
    return f"{value:.1f} ms" if value < 9.95 else f"{value:.0f} ms"


def summarize_times(durations: Sequence[float], unanswered: int = 0) -> Metrics:
    """Summarize the durations of all attempts, including unanswered ones. Omits the times if none was answered."""
    if len(durations) == unanswered:
        return {"unanswered": unanswered}
    return {
        "average": sum(durations) / len(durations),
        "median": sorted(durations)[(len(durations) - 1) // 2],
        "worst": max(durations),
        "tried": len(durations),
        "lost": sum(one >= LOST_MS for one in durations),
    }
