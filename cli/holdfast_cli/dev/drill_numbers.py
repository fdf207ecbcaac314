"""Checks drill records against the limits, and computes the median and maximum of each metric. Does no I/O."""

import statistics
from dataclasses import asdict, dataclass, field

from holdfast.evidence.record_json import RunRecord

#: Each metric must be below its limit, or zero if the limit is zero.
LIMITS: dict[str, dict[str, float]] = {
    "dr_failover": {"rto_seconds": 30.0, "loss_window_seconds": 2.0},
    "dr_failback": {"lost": 0.0, "refused_seconds": 10.0},
}
LABELS = {
    "rto_seconds": "RTO, in seconds",
    "loss_window_seconds": "RPO, in seconds",
    "lost": "acknowledged writes lost",
    "refused_seconds": "writes refused for, in seconds",
}


@dataclass(frozen=True)
class Drill:
    """One drill's results.

    A value in `measured` is None if the client could not measure it. `phases` maps titles to (total seconds, Ansible
    overhead).
    """

    runbook: str
    evidence: str
    verdict: str
    reasons: list[str]
    measured: dict[str, float | None]
    phases: dict[str, tuple[float, float]] = field(default_factory=dict)


def read(record: RunRecord, evidence: str) -> Drill:
    """Parse a record.json. Raises ValueError unless it is from a failover or failback."""
    phases = record.get("phases")
    if not isinstance(phases, list) or record.get("runbook") not in LIMITS:
        raise ValueError("not the record of a failover or failback drill")
    before, after = _number(record.get("lost_acked_writes")), _number(record.get("lost_acked_after_fault"))
    measured = {name: _number(record.get(name)) for name in (*LABELS, "rpo_seconds")}
    if "loss_window_seconds" not in record:  # written by an earlier release
        measured["loss_window_seconds"] = measured["rpo_seconds"]
    measured["lost"] = (
        None if before is None or after is None else _number(record.get("lost_acked_total")) or before + after
    )
    return Drill(
        str(record["runbook"]),
        evidence,
        str(record.get("verdict")),
        [str(reason) for reason in record.get("reasons") or []],
        measured,
        {str(phase["title"]): (float(phase["seconds"]), float(phase["ansible_seconds"])) for phase in phases},
    )


def _number(value: object) -> float | None:
    return float(value) if isinstance(value, int | float) and not isinstance(value, bool) else None


def within_limit(value: float, limit: float) -> bool:
    return value < limit or value == limit == 0


def broken(drill: Drill) -> list[str]:
    """The reasons why the drill failed; empty if it passed within the limits."""
    reasons = []
    for name, limit in LIMITS[drill.runbook].items():
        value = drill.measured.get(name)
        if value is None:
            reasons.append(f"{LABELS[name]}: not measured")
        elif not within_limit(value, limit):
            reasons.append(f"{LABELS[name]}: {value:g}, limit {limit:g}")
    if drill.verdict != "passed":
        reasons.append("; ".join([drill.verdict, *drill.reasons]))
    return reasons


def line(drill: Drill) -> str:
    """A one-line summary of a drill, with each phase's duration and Ansible overhead."""
    numbers = [
        f"{short} {_format(drill.measured.get(name))}"
        for short, name in zip(("RTO", "RPO", "lost", "refused"), LABELS, strict=True)
    ]
    phases = ", ".join(f"{title} {seconds:.1f}/{overhead:.1f}" for title, (seconds, overhead) in drill.phases.items())
    overhead = sum(overhead for _, overhead in drill.phases.values())
    return (
        f"{drill.runbook}: {', '.join(numbers)}; Ansible overhead {overhead:.1f} s; phases (total/overhead): {phases}"
    )


def _format(value: float | None) -> str:
    return "?" if value is None else f"{value:g}"


def median_and_max(values: list[float]) -> tuple[float, float] | tuple[None, None]:
    return (statistics.median(values), max(values)) if values else (None, None)


def table(drills: list[Drill]) -> list[tuple[str, float | None, float | None, float | None]]:
    """Rows of (label, median, maximum, limit or None) for each runbook: first its metrics, then its phase durations."""
    rows: list[tuple[str, float | None, float | None, float | None]] = []
    for runbook, limits in LIMITS.items():
        runs = [drill for drill in drills if drill.runbook == runbook]
        for name, label in LABELS.items():
            median, most = median_and_max([value for drill in runs if (value := drill.measured.get(name)) is not None])
            rows.append((f"{runbook}: {label}", median, most, limits.get(name)))
        for title in dict.fromkeys(title for drill in runs for title in drill.phases):
            for part, label in enumerate(("seconds", "Ansible's own seconds")):
                median, most = median_and_max([drill.phases[title][part] for drill in runs if title in drill.phases])
                rows.append((f"{runbook}: {title}, {label}", median, most, None))
    return rows


def text(drills: list[Drill]) -> str:
    """Format `table` for the terminal."""
    lines = [f"{'':<56} {'p50':>8} {'max':>8} {'limit':>8}"]
    for label, median, worst, limit in table(drills):
        cells = ["-" if value is None else f"{value:.1f}" for value in (median, worst)] + [
            "" if limit is None else f"{limit:g}"
        ]
        lines.append(f"{label:<56} " + " ".join(f"{end:>8}" for end in cells).rstrip())
    return "\n".join(lines)


def as_json(drills: list[Drill], keys: int, writes_per_second: int) -> dict[str, object]:
    rows = [dict(zip(("what", "p50", "max", "limit"), row, strict=True)) for row in table(drills)]
    shown = [asdict(drill) | {"broken": broken(drill)} for drill in drills]
    return {
        "keys": keys,
        "writes_per_second": writes_per_second,
        "held": held(drills),
        "summary": rows,
        "drills": shown,
    }


def held(drills: list[Drill]) -> bool:
    return bool(drills) and not any(broken(drill) for drill in drills)
