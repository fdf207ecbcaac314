"""The tables of report.html: modes, clients, phases, findings and run details. Pure."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from typing import Any

from .drill import PROBE, Drill
from .formatting import clock, count, duration, percent, timestamp
from .markup import Child, Html, join, table, tag
from .measure import Measurement, ModeResult

MAX_FACTS = 500
MAX_TEXT = 4000


def modes(measurement: Measurement) -> Html | None:
    shown = [result for result in measurement.modes if result.seconds]
    if not shown:
        return None
    head = ["", *(result.mode.upper() for result in shown)]
    rows: list[list[Child]] = []
    if measurement.measured:
        rows += [
            ["RTO", *(_rto(f) for f in shown)],
            ["RPO", *(duration(f.loss_window_seconds) for f in shown)],
            ["Lost writes", *(count(f.lost) for f in shown)],
            ["Missing, from before the fault", *(count(f.lost_before) for f in shown)],
            ["Missing, from after the fault", *(count(f.lost_after) for f in shown)],
            ["Lost and since overwritten", *(count(f.lost - f.lost_before - f.lost_after) for f in shown)],
        ]
    rows += [
        ["Longest write outage", *(duration(f.refused_seconds) for f in shown)],
        ["Acknowledged writes", *(count(f.acknowledged) for f in shown)],
        ["Writes with unknown outcome", *(count(f.outcome_unknown) for f in shown)],
        ["Write availability", *(percent(f.availability) for f in shown)],
        ["Latency p50 / p99 / max", *(_latency(f) for f in shown)],
        ["Consistency violations", *(_violations(f) for f in shown)],
        ["Errors", *(_outcomes(f) for f in shown)],
    ]
    listed = table(head, rows, "facts" if len(shown) == 1 else "")
    return join(tag("h2", "Results by mode"), tag("div", listed, class_="panel pad"))


def clients(measurement: Measurement) -> Html | None:
    if not measurement.measured:
        return None
    rows: list[list[Child]] = [
        [
            client.name,
            "keep-alive, like an application" if client.keep_alive else "reconnects when DNS changes",
            duration(client.rto_seconds) + ("" if client.recovered else ", not recovered"),
        ]
        for result in measurement.modes
        for client in result.clients
    ]
    listed = table(["Client", "Connection", "RTO"], rows)
    return join(tag("h2", "Results by client"), tag("div", listed, class_="panel pad"))


def lock_and_counter(measurement: Measurement) -> Html | None:
    found = measurement.lock_and_counter
    if found is None:
        return None
    names = {
        "grants": "Lock grants",
        "granted_twice": "Granted while still held",
        "increments": "Acknowledged increments",
        "increments_lost": "Lost increments",
        "increments_unknown": "Increments with unknown outcome",
        "violations": "Violations that no failover explains",
    }
    rows: list[list[Child]] = [[name, count(found[key])] for key, name in names.items()]
    return join(
        tag("h2", "Lock and counter"),
        tag("div", table(["", ""], rows, "facts"), class_="panel pad"),
        tag(
            "p",
            "An unplanned failover can lose increments and grant the lock twice; the new region's grant has the larger "
            "fencing token. A planned move must do neither.",
            class_="soft",
        ),
    )


def _rto(result: ModeResult) -> str:
    words = duration(result.rto_seconds)
    if not result.recovered:
        words = f"at least {words}, not recovered"
    return f"{words} ({result.rto_client})" if result.rto_client else words


def _latency(result: ModeResult) -> str:
    def shown(key: str) -> str:
        value = result.latency.get(key)
        return "–" if value is None else f"{value:.3g}" if value < 1000 else f"{value:.0f}"

    return " / ".join(shown(key) for key in ("p50", "p99", "max")) + " ms"


def _violations(result: ModeResult) -> str:
    explained = result.violations - result.unexplained_violations
    unexplained = str(result.unexplained_violations or "none")
    return unexplained + (f", besides {explained} due to lost writes" if explained else "")


def _outcomes(result: ModeResult) -> str:
    others = {k: v for k, v in result.outcomes.items() if k not in ("ok", "unsent")}
    return ", ".join(f"{name} {number}" for name, number in sorted(others.items(), key=lambda o: -o[1])) or "none"


def phases(drill: Drill) -> Html | None:
    if not drill.phases:
        return None
    rows: list[list[Child]] = [
        [
            f"{phase.number} {phase.title}",
            clock(phase.started),
            duration(phase.seconds),
            duration(phase.ansible_seconds),
            count(phase.tasks),
            phase.result,
        ]
        for phase in drill.phases
    ]
    took = [p.seconds for p in drill.phases if p.seconds is not None]
    own = [p.ansible_seconds for p in drill.phases if p.ansible_seconds is not None]
    whole = f"Total {duration(sum(took))}" + (f", including {duration(sum(own))} of Ansible overhead" if own else "")
    slow = [(s, f"{p.number} {p.title}", task) for p in drill.phases for task, s in p.slowest]
    slow = sorted(slow, key=lambda s: -s[0])[:12]
    return join(
        tag("h2", "Phases"),
        tag(
            "div",
            table(["Phase", "Start (UTC)", "Duration", "Ansible overhead", "Tasks", "Result"], rows, "phases"),
            class_="panel pad",
        ),
        tag("p", f"{whole}.", class_="soft"),
        tag(
            "details",
            tag("summary", "Slowest tasks"),
            tag(
                "div",
                table(["Task", "Phase", "Duration"], [[task, phase, duration(s)] for s, phase, task in slow]),
                class_="panel pad",
            ),
        )
        if slow
        else None,
    )


def facts(drill: Drill) -> Html | None:
    # The headline gives the unreplicated writes. The record's totals include a drill's own keys, and look like a loss.
    rows = [
        [name, value] for name, value in flatten(drill.raw.get("facts")) if not name.startswith("unreplicated_writes.")
    ]
    if not rows:
        return None
    left = len(rows) - MAX_FACTS
    shown: list[list[Child]] = [list(row) for row in rows[:MAX_FACTS]]
    if left > 0:
        shown.append(["…", f"{left} more in record.json"])
    return join(tag("h2", "Runbook findings"), tag("div", table(["Fact", "Value"], shown, "facts"), class_="panel pad"))


def about(drill: Drill) -> Html:
    raw = drill.raw
    rows: list[list[Child]] = [
        ["Reason", drill.text("reason") or "–"],
        ["Operator", f"{drill.operator} {drill.text('operator_key')}".strip() or "–"],
        ["Commit", drill.text("git_commit") or "–"],
        ["Inventory", drill.text("inventory") or "–"],
        ["Started", timestamp(drill.started)],
        ["Ended", timestamp(drill.ended)],
        ["Fault", f"{drill.fault_kind or 'none'}" + (f", {timestamp(drill.fault_at)}" if drill.fault_at else "")],
        ["Runbook result", drill.run_verdict],
    ]
    if drill.text("failed_task"):
        rows.append(["Failed task", drill.text("failed_task")])
    for name, value in list(flatten(raw.get("arguments")))[:MAX_FACTS]:
        rows.append([f"Argument {name}", value])
    return join(tag("h2", "Run details"), tag("div", table(["", ""], rows, "facts"), class_="panel pad"))


def repeat(drill: Drill) -> Html:
    words = ["holdfast-deploy", "run", drill.runbook]
    if drill.text("inventory"):
        words += ["-i", drill.text("inventory")]
    arguments = drill.raw.get("arguments")
    if isinstance(arguments, dict) and arguments:
        words += ["-e", json.dumps(arguments, ensure_ascii=False)]
    command = " ".join(shlex.quote(word) for word in words)
    commit = drill.text("git_commit")
    return join(
        tag("h2", "Repeat this run"),
        tag("p", f"At commit {commit}:" if commit else "From the repository:"),
        tag("pre", command),
        tag("p", "To recompute the results and regenerate this page from the probe's log:"),
        tag("pre", f"holdfast evidence report {shlex.quote(drill.name)}"),
    )


def probe_details(measurement: Measurement) -> Html | None:
    probe = measurement.probe
    if not probe:
        return None
    unsent = ", ".join(f"{name} {number}" for name, number in probe["unsent"].items()) or "none"
    rows: list[list[Child]] = [
        ["Started", f"{timestamp(measurement.began)}, ran for {duration(measurement.length)}"],
        ["Probe stalls", f"{probe['stalls']}, total {duration(probe['stalled_seconds'])}, "
                           f"longest {duration(probe['longest_stall_seconds'])}"],
        ["Clock jumps", count(probe["clock_jumps"])],
        ["Skipped requests", unsent],
    ]  # fmt: skip
    if probe["cpu_share"] is not None:
        rows.append(["CPU", f"{probe['cpu_share'] * 100:.1f} % of a core"])
    return join(
        tag("h2", "Probe (measuring client)"),
        tag("div", table(["", ""], rows, "facts"), class_="panel pad"),
        tag("p", "Every request is logged in ", tag("a", PROBE, href=PROBE), ".", class_="soft"),
    )


def flatten(value: Any, name: str = "", depth: int = 0) -> Iterator[tuple[str, str]]:
    """Flatten nested data into (dotted name, text) pairs. A list of scalars becomes one pair."""
    if isinstance(value, dict) and depth < 6:
        for key, part in value.items():
            yield from flatten(part, f"{name}.{key}" if name else str(key), depth + 1)
    elif isinstance(value, list) and depth < 6 and any(isinstance(part, (dict, list)) for part in value):
        for number, part in enumerate(value, start=1):
            yield from flatten(part, f"{name}.{number}", depth + 1)
    elif isinstance(value, list):
        yield name, ", ".join(_plain(part) for part in value) or "none"
    elif value is not None or name:
        yield name, _plain(value)


def _plain(value: Any) -> str:
    if value is None:
        return "–"
    if isinstance(value, bool):
        return "yes" if value else "no"
    shown = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    return shown if len(shown) <= MAX_TEXT else f"{shown[:MAX_TEXT]}… ({len(shown)} characters)"
