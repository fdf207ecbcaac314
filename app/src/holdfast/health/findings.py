"""What is wrong, one finding for each cause, however many looked and whoever saw it. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .codes import CODES

CRITICAL, WARNING = "critical", "warning"
#: Code -> those that say nothing more of the same node. The deepest cause comes last.
_FOLLOW_FROM = {
    "NodeDown": ("CircuitBreakerOpen", "ConnectionFailures"),
    "NodeDiskWriteFailed": ("NodeDown", "CircuitBreakerOpen", "ConnectionFailures"),
}
#: Their next command is that of the first node that is lost.
_CURED_BY_A_NODE = ("QuorumAtRisk", "QuorumLost")


@dataclass(frozen=True, slots=True)
class Finding:
    """``labels``: what it is about, as alerts have them. ``since``: seconds since 1970; None: nobody knows.

    ``what``: the summary. ``notice``: the impact. ``next``: the command to run, optionally after a qualifier such as
    "on HOST: " (see report.block). ``seen_by``: the hosts that report it. ``sure``: False for a pending alert, which
    supplies ``since`` but counts only if another source confirms it.
    """

    code: str
    severity: str
    what: str
    notice: str
    next: str
    since: float | None = None
    labels: Mapping[str, str] = field(default_factory=dict)
    seen_by: tuple[str, ...] = ()
    sure: bool = True

    @property
    def node(self) -> tuple[str, str]:
        """A node is known by its region and name."""
        return self.labels.get("region", ""), self.labels.get("node", "")

    @property
    def about(self) -> tuple[str, ...]:
        """Equal for two looks at the same thing. A host is known by its name alone; what only monitors see, by all."""
        labels = self.labels
        if "node" in labels and self.code in CODES:
            return (self.code, *self.node)
        where = {"region", "zone"} if "instance" in labels else set()
        more = {name: value for name, value in labels.items() if name not in where and (name, value) != ("job", "host")}
        return (self.code, *(f"{name}={value}" for name, value in sorted(more.items())))

    def as_json(self) -> dict[str, Any]:
        return {
            "code": self.code,
            "severity": self.severity,
            "what": self.what,
            "notice": self.notice,
            "since": self.since,
            "next": self.next,
            "labels": dict(self.labels),
        }

    @staticmethod
    def from_json(told: Mapping[str, Any]) -> Finding:
        return Finding(**told)


def found(code: str, what: str, next: str, since: float | None = None, /, **labels: str) -> Finding:
    """One that was seen directly."""
    severity, notice, *_ = CODES[code]
    return Finding(code, severity, what, notice, next, since, {name: value for name, value in labels.items() if value})


def merged(looks: Iterable[Finding]) -> list[Finding]:
    """Each thing once, the worst first, then the oldest. The first look says it best, and the earliest since when."""
    known: dict[tuple[str, ...], Finding] = {}
    looks = list(looks)
    causes = {
        (follower, one.node): one
        for code, followers in _FOLLOW_FROM.items()
        for one in looks
        if one.code == code and one.sure
        for follower in followers
    }
    cures = {one.next: causes[one.code, one.node].next for one in looks if (one.code, one.node) in causes}
    for one in looks:
        if cause := causes.get((one.code, one.node)):
            one = replace(cause, since=one.since, seen_by=one.seen_by)
        elif one.code in _CURED_BY_A_NODE:
            one = replace(one, next=cures.get(one.next, one.next))
        held = known.get(one.about)
        if held is None:
            known[one.about] = one
            continue
        times = [since for since in (held.since, one.since) if since is not None]
        known[one.about] = replace(
            held,
            since=min(times, default=None),
            labels={**one.labels, **held.labels},
            seen_by=tuple(dict.fromkeys((*held.seen_by, *one.seen_by))),
            sure=held.sure or one.sure,
        )
    return sorted(
        (one for one in known.values() if one.sure),
        key=lambda one: (one.severity != CRITICAL, one.since or 0.0, one.about),
    )
