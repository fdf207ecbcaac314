"""The newest drills as metrics of node_exporter's textfile collector. Pure."""

from __future__ import annotations

from .drill import Drill
from .history import Run

_METRICS = {
    "holdfast_drill_last_success_timestamp_seconds": "End time of the latest passed drill.",
    "holdfast_drill_rto_seconds": "RTO measured in the latest passed drill.",
    "holdfast_drill_rpo_seconds": "Age, at the fault, of the oldest write lost in the latest passed drill.",
    "holdfast_drill_loss_window_seconds": "Loss window of the latest passed drill, to which the RPO target applies.",
    "holdfast_drill_last_run_success": "1 if the latest drill passed; 0 if it failed, was interrupted or not measured.",
    "holdfast_drill_last_run_timestamp_seconds": "End time of the latest drill.",
}


def textfile(runs: list[Run]) -> str:
    """Render the drill metrics in Prometheus's text format. ``runs`` must be sorted newest first."""
    newest: dict[str, Drill] = {}
    passed: dict[str, Drill] = {}
    for run in runs:
        drill = run.drill
        if drill is None or not drill.drill:
            continue
        newest.setdefault(drill.runbook, drill)
        if drill.shown_verdict == "passed" and drill.number("rto_seconds") is not None:
            passed.setdefault(drill.runbook, drill)
    values: dict[str, dict[str, float | None]] = {
        "holdfast_drill_last_success_timestamp_seconds": {n: d.last_at for n, d in passed.items()},
        "holdfast_drill_rto_seconds": {n: d.number("rto_seconds") for n, d in passed.items()},
        "holdfast_drill_rpo_seconds": {n: d.number("rpo_seconds") for n, d in passed.items()},
        "holdfast_drill_loss_window_seconds": {n: d.loss_window for n, d in passed.items()},
        "holdfast_drill_last_run_success": {n: float(d.shown_verdict == "passed") for n, d in newest.items()},
        "holdfast_drill_last_run_timestamp_seconds": {n: d.last_at for n, d in newest.items()},
    }
    lines = []
    for metric, help_text in _METRICS.items():
        lines += [f"# HELP {metric} {help_text}", f"# TYPE {metric} gauge"]
        for name, value in sorted(values[metric].items()):
            if value is not None:
                lines.append(f'{metric}{{runbook="{_label(name)}"}} {_value(value)}')
    broken = "holdfast_drill_broken_records"
    lines += [f"# HELP {broken} Run directories with an unreadable record.", f"# TYPE {broken} gauge"]
    lines.append(f"{broken} {sum(run.drill is None for run in runs)}")
    return "\n".join(lines) + "\n"


def _label(text: str) -> str:
    """Escape a label value, so that a newline or quote in it cannot break the format."""
    clean = text.encode("utf-8", "replace").decode()
    return clean.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")


def _value(number: float) -> str:
    return f"{number:.3f}".rstrip("0").rstrip(".")
