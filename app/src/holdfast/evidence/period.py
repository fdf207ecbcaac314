"""The evidence of a period, as the JSON document that docs/evidence.md describes. Pure; all days are UTC."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from typing import Any

from ..probe.records import stamp
from .drill import Drill
from .history import Run
from .unstarted import EXPLANATION, unstarted

Json = dict[str, Any]
#: For how many days a passed test provides coverage. Matches the alerts DrillOverdue and RestoreNotVerified.
VALID_DAYS = {"drill": 92, "restore_test": 8}
INCIDENT = re.compile(r"dr_failover|open_region|recover|replace_host|heal_data|restore_(node|region|key)")
#: Matches runbook arguments that waive a safety check, and the equivalent role variables.
OVERRIDE = re.compile(
    r"(\w+_)?(accept_\w+|without|gone|take_over_lock|reinstated_tokens|drills_allowed)"
    r"|dns_failover_epoch|evidence_targets"
)
#: How many runs the monitors keep. Must equal MAX_RUNS in roles/evidence/library/run_records.py.
MONITOR_RUNS = 1000


def summarize(runs: list[Run], first: date, last: date, unreachable: list[str], now: float) -> Json:
    """Build the report for the days ``first`` to ``last``.

    ``runs`` must be the whole history, newest first, because a test from before the period can cover its first days.
    """
    history = [_entry(run, run.drill) for run in reversed(runs) if run.drill]
    entries = [entry for entry in history if str(first) <= entry["started"][:10] <= str(last)]
    broken = [run for run in reversed(runs) if not run.drill and (not run.at or first <= utc_day(run.at) <= last)]
    kept_from = utc_day(runs[MONITOR_RUNS - 1].at) if len(runs) >= MONITOR_RUNS else None
    return {
        "format": 1,
        "from": str(first),
        "to": str(last),
        "generated": stamp(now),
        "gaps": [gap for kind in VALID_DAYS for gap in _gaps(history, kind, first, last)],
        "unreadable": [{"run": run.name, "problem": run.problem} for run in broken],
        "unreachable_hosts": unreachable,
        "incomplete_until": str(kept_from) if kept_from and kept_from >= first else None,
        "quarters": list(_quarters(entries, broken, first, last)),
        "runs": entries,
    }


def has_findings(report: Json) -> bool:
    return any(report[name] for name in ("gaps", "unreadable", "unreachable_hosts", "incomplete_until"))


def utc_day(at: float) -> date:
    return datetime.fromtimestamp(at, UTC).date()


def _entry(run: Run, record: Drill) -> Json:
    arguments, window = record.mapping("arguments"), record.loss_window
    return {
        "run": run.name,
        "runbook": record.runbook,
        "kind": _kind(record),
        "started": stamp(record.started),
        "seconds": None if record.ended is None else round(record.ended - record.started, 3),
        "verdict": record.shown_verdict,
        "covers": _is_full_test(record) and record.shown_verdict == "passed",
        "operator": record.operator,
        "operator_key": record.text("operator_key") or None,
        "reason": record.text("reason"),
        "failure": None if record.shown_verdict == "passed" else _failure(record),
        "overrides": {
            name: value if isinstance(value, str) else json.dumps(value)
            for name, value in arguments.items()
            if OVERRIDE.fullmatch(name) and str(value).lower() not in ("", "false", "[]")
        },
        "rto": _result(record.number("rto_seconds"), record.targets["rto_seconds"], False),
        "rpo": _result(window or record.number("rpo_seconds"), record.targets["rpo_seconds"], window is None),
        "lost_writes": None if record.lost_total is None else int(record.lost_total),
        "sha256": run.sha256,
    }


def _kind(record: Drill) -> str:
    if record.runbook == "restore_drill":
        return "restore_test"
    if record.drill:
        return "drill"
    # In a drill of automatic failover, the agents write their own record of the failover. It is not an incident.
    drilled = record.mapping("arguments").get("by") == "itself" and record.text("reason").endswith(" during a drill")
    return "incident" if INCIDENT.fullmatch(record.runbook) and not drilled else "other"


def _is_full_test(record: Drill) -> bool:
    """Whether the run counts towards coverage.

    It must be a restore test of all nodes, or a drill of the largest failure domain that the deployment can lose.
    """
    if record.runbook == "restore_drill":
        return all(record.mapping("arguments").get(name, "all") == "all" for name in ("host", "node"))
    if record.runbook == "zone_drill":
        return not record.mapping("facts").get("has_standby")
    return record.drill and record.runbook in ("dr_failover", "dr_failback")


def _failure(record: Drill) -> str:
    if word := unstarted(record.raw):
        return ": ".join(filter(None, [word, EXPLANATION, record.text("failed_task")]))
    if isinstance(reasons := record.raw.get("reasons"), list) and reasons:
        return "; ".join(map(str, reasons))
    return record.text("failed_task") or ("not measured" if record.verdict == "passed" else "the run did not finish")


def _result(seconds: float | None, target: float, at_least: bool) -> Json | None:
    if seconds is None:
        return None
    return {"seconds": seconds, "at_least": at_least, "target": target, "missed": seconds > target}


def _gaps(history: list[Json], kind: str, first: date, last: date) -> Iterator[Json]:
    """The ranges of days on which the latest passed test was too old, or there had been none."""
    passed = [date.fromisoformat(run["started"][:10]) for run in history if run["kind"] == kind and run["covers"]]
    start, latest = first, None
    for day in [*(day for day in passed if day <= last), last + timedelta(1)]:
        if start < day:
            end, days = day - timedelta(1), (day - start).days
            yield {"kind": kind, "from": str(start), "to": str(end), "days": days, "last_passed": latest}
        start, latest = max(first, day + timedelta(VALID_DAYS[kind] + 1)), str(day)


def _quarters(entries: list[Json], broken: list[Run], first: date, last: date) -> Iterator[Json]:
    def quarter(day: date) -> int:
        return day.year * 4 + (day.month - 1) // 3

    for number in range(quarter(first), quarter(last) + 1):
        runs = [run for run in entries if quarter(date.fromisoformat(run["started"][:10])) == number]
        drills = [run for run in runs if run["kind"] == "drill"]
        runbooks = sorted({run["runbook"] for run in drills})
        yield {
            "quarter": f"{number // 4} Q{number % 4 + 1}",
            "drills": {name: _totals([run for run in drills if run["runbook"] == name]) for name in runbooks},
            "restore_tests": _totals([run for run in runs if run["kind"] == "restore_test"]),
            "unreadable": sum(quarter(utc_day(run.at)) == number for run in broken),
        }


def _totals(runs: list[Json]) -> Json:
    """Total the runs, and find the worst RTO and RPO.

    Each run has its own targets, so a result that missed its target ranks as worse than a longer one that met it.
    """
    totals: Json = {"runs": len(runs), "passed": sum(run["verdict"] == "passed" for run in runs)}
    for name in ("rto", "rpo"):
        results = [run[name] for run in runs if run[name]]
        worst = max(results, key=lambda result: (result["missed"], result["seconds"]), default=None)
        totals[name] = worst and worst | {"at_least": any(result["at_least"] for result in results)}
    lost = [run["lost_writes"] for run in runs if run["lost_writes"] is not None]
    return totals | {"lost_writes": sum(lost) if lost else None}
