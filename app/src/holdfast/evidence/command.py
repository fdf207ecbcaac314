"""The subcommands of `holdfast evidence`: file handling and exit codes."""

from __future__ import annotations

import argparse
import dataclasses
import json
import sys
import time
from pathlib import Path

from ..errors import SettingsError
from .drill import PAGE, PROBE, RECORD, BrokenRecord, load
from .drill_page import drill_page
from .evaluation import evaluate, updated
from .files import replace
from .history import Run, cross_checked, merged, runs
from .index_page import index_page
from .measure import measure
from .period import Json, has_findings, summarize, utc_day
from .period_page import findings, omissions, period_page
from .selection import left_out, unattributed
from .textfile import textfile


def execute(arguments: argparse.Namespace) -> int:
    """Run the subcommand and return its exit code. Raises SettingsError."""
    commands = {"report": _report, "index": _index, "metrics": _metrics, "period": _period}
    return commands[arguments.evidence_command](arguments)


def _report(arguments: argparse.Namespace) -> int:
    """Return the exit code PASSED, FAILED or NOT_MEASURED."""
    directory: Path = arguments.directory
    try:
        drill = load(directory)
    except BrokenRecord as error:
        raise SettingsError(f"{directory}: {error}") from None
    probe = directory / PROBE
    measurement = measure(probe, drill) if drill.drill or probe.exists() else None
    if arguments.running:
        drill = dataclasses.replace(drill, run_verdict="passed")
    evaluation = evaluate(drill, measurement)
    summary = {"verdict": evaluation.verdict, "measured": evaluation.measured, "reasons": evaluation.reasons}
    summary |= {} if measurement is None else measurement.numbers()
    if not arguments.running:
        _write(directory / RECORD, json.dumps(updated(drill, measurement, evaluation), indent=1) + "\n")
        _write(directory / PAGE, drill_page(drill, measurement, evaluation))
        summary["report"] = str(directory / PAGE)
    sys.stdout.write(json.dumps(summary) + "\n")
    return evaluation.exit_code


def _index(arguments: argparse.Namespace) -> int:
    path = arguments.root / "index.html"
    _write(path, index_page(_runs(arguments.root), time.time()))
    sys.stdout.write(json.dumps({"index": str(path)}) + "\n")
    return 0


def _metrics(arguments: argparse.Namespace) -> int:
    lines = textfile(_runs(arguments.root))
    if arguments.out is None:
        sys.stdout.write(lines)
    else:
        _write(arguments.out, lines)
    return 0


def _period(arguments: argparse.Namespace) -> int:
    now = time.time()
    first, last = arguments.first, min(arguments.last, utc_day(now))
    if first > last:
        raise SettingsError(f"--from {first} is after {last}: choose a day no later than --to and today")
    # A new deployment has no evidence directory yet.
    roots = [root for root in arguments.roots if root.exists() or not arguments.inventory]
    history = cross_checked(merged([run for root in roots for run in _runs(root)]))
    names = [name for name in (arguments.inventory, *arguments.alias) if name]
    # Without an inventory, --alias is an explicit selection.
    doubtful = unattributed(history, names, arguments.address) if arguments.inventory else {}
    omitted = left_out(history, names, arguments.address, keep=doubtful)
    history = [run for run in history if run.name not in omitted]
    places = ", ".join(map(str, roots))
    source = f"Holdfast inventory {arguments.inventory}" if arguments.inventory else f"Only the records in {places}"
    report: Json = {"source": source} | summarize(history, first, last, arguments.unreachable, now)
    report["left_out"] = [{"run": name, "reason": reason} for name, reason in omitted.items()]
    report["unattributed"] = [
        {"run": name, "inventory": path} for name, path in doubtful.items() if name not in omitted
    ]
    page, data = (arguments.out / f"recovery-{first}-{last}.{suffix}" for suffix in ("html", "json"))
    _write(page, period_page(report, history))
    _write(data, json.dumps(report, indent=1) + "\n")
    notes = [*findings(report), *omissions(report)]
    for line in (*notes, f"Runs:   {len(report['runs'])}", f"Report: {page}", f"JSON:   {data}"):
        sys.stdout.write(f"{line if line.isprintable() else ascii(line)}\n")
    return 3 if has_findings(report) else 0


def _runs(root: Path) -> list[Run]:
    try:
        return runs(root)
    except OSError as error:
        raise SettingsError(f"{root}: cannot be listed ({error.strerror})") from None


def _write(path: Path, text: str) -> None:
    try:
        replace(path, text)
    except OSError as error:
        raise SettingsError(f"{path}: cannot be written ({error.strerror})") from None
