"""Health findings, and their deduplication across hosts and monitors. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .codes import CODES

CRITICAL, WARNING = "critical", "warning"
#: The warning and the critical finding for a running host that differs from what was deployed.
DRIFT = ("HostDrift", "HostDriftCritical")
#: Findings about the host that reports them.
HOST_LOCAL = ("ContainerDown", "VersionsDiffer", "ZoneNotReady", *DRIFT)


@dataclass(frozen=True, slots=True)
class Finding:
    """One problem.

    ``what``: the summary. ``notice``: the impact. ``labels``: the subject, as alert labels.
    ``since``: the start in Unix time, or None if unknown. ``seen_by``: the hosts that report it.
    ``next``: the command to run, optionally after a qualifier such as "on HOST: " (see report.block).
    ``confirmed``: False for a pending alert, which supplies ``since`` but counts only if another source confirms it.
    ``cause``: the identity of the finding that explains this one (causes.py).
    """

    code: str
    severity: str
    what: str
    notice: str
    next: str
    since: float | None = None
    labels: Mapping[str, str] = field(default_factory=dict)
    seen_by: tuple[str, ...] = ()
    confirmed: bool = True
    cause: tuple[str, ...] | None = None

    @property
    def node(self) -> tuple[str, str]:
        """The (region, name) pair that identifies the node."""
        return self.labels.get("region", ""), self.labels.get("node", "")

    @property
    def identity(self) -> tuple[str, ...]:
        """The deduplication key.

        A finding in CODES about a node is identified by its code, region and node. Any other is identified by its code
        and labels, except labels that a host's name makes redundant.
        """
        labels = self.labels
        if "node" in labels and self.code in CODES:
            return (self.code, *self.node)
        redundant = {"region", "zone"} if "instance" in labels else set()
        identifying = {
            name: value for name, value in labels.items() if name not in redundant and (name, value) != ("job", "host")
        }
        return (self.code, *(f"{name}={value}" for name, value in sorted(identifying.items())))

    def as_json(self) -> dict[str, Any]:
        """Add no field: a control machine with an older release rejects any that it does not know."""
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
    def from_json(fields: Mapping[str, Any]) -> Finding:
        return Finding(**fields)


def detected(code: str, summary: str, next: str, since: float | None = None, /, **labels: str) -> Finding:
    """Build a finding that this command detected itself, with the severity and impact from ``CODES``."""
    severity, impact, *_ = CODES[code]
    return Finding(
        code, severity, summary, impact, next, since, {name: value for name, value in labels.items() if value}
    )


def deduplicate(findings: Iterable[Finding]) -> list[Finding]:
    """Deduplicate findings and sort them by severity, then age.

    Duplicates keep the text of the first and the earliest start time.
    """
    known: dict[tuple[str, ...], Finding] = {}
    for item in findings:
        existing = known.get(item.identity)
        if existing is None:
            known[item.identity] = item
            continue
        times = [since for since in (existing.since, item.since) if since is not None]
        known[item.identity] = replace(
            existing,
            since=min(times, default=None),
            labels={**item.labels, **existing.labels},
            seen_by=tuple(dict.fromkeys((*existing.seen_by, *item.seen_by))),
            confirmed=existing.confirmed or item.confirmed,
        )
    return sorted(
        (item for item in known.values() if item.confirmed),
        key=lambda item: (item.severity != CRITICAL, item.since or 0.0, item.identity),
    )
