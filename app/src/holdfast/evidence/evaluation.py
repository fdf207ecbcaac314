"""Derives a run's verdict from the runbook's result and from the measurements against their targets. Pure."""

from __future__ import annotations

from dataclasses import asdict, dataclass
from typing import Any

from ..probe.records import stamp
from .clients import Client
from .drill import LIMITS, LOSS_COUNTS, Drill
from .formatting import duration
from .measure import Measurement, ModeResult
from .record_json import RunRecord
from .unstarted import EXPLANATION, unstarted

PASSED, FAILED, NOT_MEASURED = 0, 3, 4
NAMES = {
    "rto_seconds": "RTO",
    "rpo_seconds": "RPO",
    "lost_acked_total": "lost writes",
    "lost_acked_writes": "lost before the fault",
    "lost_acked_after_fault": "lost after the fault",
    "refused_seconds": "longest write outage",
}


@dataclass(frozen=True, slots=True)
class Evaluation:
    """A run's verdict.

    ``reasons``: why the run did not pass, most important first. ``measured`` is False without valid timings.
    ``exit_code`` is NOT_MEASURED only if the log also proves no forbidden loss and no violation.
    ``unstarted`` is the word to display for a drill that stopped before its fault.
    """

    verdict: str
    measured: bool
    reasons: list[str]
    exit_code: int
    unstarted: str | None = None


def evaluate(drill: Drill, measurement: Measurement | None) -> Evaluation:
    """Decide whether the run passed.

    ``measurement`` is None for a non-drill run without a probe; the runbook's result is then the verdict.
    """
    reasons = []
    if drill.run_verdict == "failed":
        task = drill.text("failed_task")
        reasons.append(f"the runbook failed in the task: {task}" if task else "the runbook failed")
    elif drill.run_verdict == "interrupted":
        reasons.append("the runbook was interrupted")
    if measurement is None:
        return Evaluation(drill.run_verdict, False, reasons, FAILED if reasons else PASSED)
    findings = _losses(drill, measurement) + _violations(drill, measurement)
    findings += _coordination(drill, measurement.lock_and_counter) + _missed(drill, measurement)
    if not measurement.measured:
        code = FAILED if findings else NOT_MEASURED
        if reasons and (word := unstarted(drill.raw)):
            return Evaluation(_not_passed(drill), False, [f"{EXPLANATION}: {reasons[0]}", *findings], code, word)
        problems = [f"not measured: {problem}" for problem in measurement.problems or ["the probe has no target"]]
        return Evaluation(_not_passed(drill), False, reasons + findings + problems, code)
    reasons += _outages(measurement) + findings
    verdict = _not_passed(drill) if reasons else "passed"
    return Evaluation(verdict, True, reasons, FAILED if reasons else PASSED)


def updated(drill: Drill, measurement: Measurement | None, evaluation: Evaluation) -> RunRecord:
    """The contents of record.json with the results added. The runbook's result is kept as ``run_verdict``."""
    record = drill.raw.copy()
    record |= {
        "run_verdict": drill.run_verdict,
        "verdict": evaluation.verdict,
        "measured": evaluation.measured,
        "reasons": evaluation.reasons,
        "targets": dict(drill.raw.get("targets") or {}) | drill.targets,
    }
    if measurement is None:
        return record
    record = {**record, **measurement.numbers()}
    record["min_loss_window_seconds"] = measurement.min_loss_window_seconds
    if measurement.keys:
        record["probe_keys"] = measurement.keys
    record["measurement"] = None
    if measurement.measured and measurement.reference is not None:
        details: dict[str, Any] = {
            "moment": stamp(measurement.began + measurement.reference),
            "moment_is": measurement.reference_kind,
            "faces": {result.mode: _mode_json(result) for result in measurement.modes},
            "lock_and_counter": measurement.lock_and_counter,
        }
        if measurement.zone_loss:
            details["zone_loss"] = asdict(measurement.zone_loss)
        record["measurement"] = details
    return record


def met(value: float, limit: float) -> bool:
    return value <= limit


def _mode_json(result: ModeResult) -> dict[str, Any]:
    return {
        "rto_seconds": result.rto_seconds,
        "rto_client": result.rto_client,
        "recovered": result.recovered,
        "rpo_seconds": result.rpo_seconds,
        "loss_window_seconds": result.loss_window_seconds,
        "lost_acked_total": result.lost,
        "lost_acked_writes": result.lost_before,
        "lost_acked_after_fault": result.lost_after,
        "refused_seconds": result.refused_seconds,
        "acknowledged": result.acknowledged,
        "outcome_unknown": result.outcome_unknown,
        "availability": result.availability,
        "violations": result.violations,
        "clients": {client.name: _client(client) for client in result.clients},
    }


def _client(client: Client) -> dict[str, Any]:
    return {
        "keep_alive": client.keep_alive,
        "rto_seconds": client.rto_seconds,
        "recovered": client.recovered,
        "stuck": client.stuck and asdict(client.stuck),
    }


def _not_recovered(result: ModeResult) -> str:
    waiting = [client for client in result.clients if not client.recovered]
    if not all(client.keep_alive for client in waiting):
        return "some clients had not recovered when the probe ended"
    if stuck := waiting[0].stuck:
        return (
            f"the keep-alive client was not served again: {stuck.address} rejected its last {stuck.errors} writes "
            f"({stuck.outcome}) without closing the connection, so running applications stay down too. Update the "
            "edges with `holdfast-deploy site`, and check that any load balancer closes connections after a 503"
        )
    return "the keep-alive client had not recovered when the probe ended"


def _outages(measurement: Measurement) -> list[str]:
    """Failures of availability. They need a valid measurement, because a stalled probe can cause them itself."""
    reasons = [f"{one.mode.upper()}: {_not_recovered(one)}" for one in measurement.modes if not one.recovered]
    found, zone = measurement.lock_and_counter, measurement.zone_loss
    if found and not (found["grants"] and found["increments"]):
        reasons.append("the lock was never granted, or the counter never incremented")
    if zone and zone.failed_elsewhere:
        reasons.append(f"failed requests in the other zones: {zone.failed_elsewhere}")
    return reasons


def _losses(drill: Drill, measurement: Measurement) -> list[str]:
    """CP loses no write with one zone or node. AP may lose the writes that only that node had."""
    lost = sum(result.lost for result in measurement.modes if result.mode == "cp")
    if lost and measurement.zone_loss:
        return [f"acknowledged CP writes lost with zone {measurement.zone_loss.zone}: {lost}"]
    if lost and drill.runbook == "restore_node" and not any(drill.targets.get(key) for key in LOSS_COUNTS):
        return [f"acknowledged CP writes lost while restoring one node: {lost}"]
    return []


def _violations(drill: Drill, measurement: Measurement) -> list[str]:
    """After a fault, only the read-back can tell a stale read from the read of a lost write."""
    return [
        f"{result.mode.upper()}: {result.unexplained_violations} responses violated the consistency guarantee"
        for result in measurement.modes
        if result.unexplained_violations and (result.read_back or drill.planned)
    ]


def _missed(drill: Drill, measurement: Measurement) -> list[str]:
    """The targets that the drill is known to have missed."""
    reasons = []
    window, rpo = measurement.min_loss_window_seconds, drill.targets["rpo_seconds"]
    if not measurement.measured and not met(window, rpo):
        reasons.append(f"RPO of at least {duration(window)} exceeds the target of {duration(rpo)}")
    numbers = measurement.numbers()
    for key, figure in LIMITS.items():
        value, limit = numbers[figure], drill.targets.get(key)
        if limit is not None and value is not None and not met(value, limit):
            if key.endswith("_seconds"):
                reasons.append(f"{NAMES[key]} {duration(value)} exceeds the target of {duration(limit)}")
            else:
                reasons.append(f"{NAMES[key]}: {value:g} exceeds the target of {limit:g}")
    return reasons


def _coordination(drill: Drill, found: dict[str, int] | None) -> list[str]:
    """Return the reasons why the probe's lock and counter fail the drill.

    Only an unplanned failover may lose an increment or grant the lock twice.
    """
    if found is None:
        return []
    reasons = []
    if found["violations"]:
        reasons.append(f"the lock and the counter show {found['violations']} violations that no failover explains")
    if drill.planned:
        if found["granted_twice"]:
            reasons.append(f"the lock had two holders {found['granted_twice']} times in a planned operation")
        if found["increments_lost"]:
            reasons.append(f"the counter lost {found['increments_lost']} increments in a planned operation")
    return reasons


def _not_passed(drill: Drill) -> str:
    return "interrupted" if drill.run_verdict == "interrupted" else "failed"
