"""Writes the run record and report of an automatic failover, in the format of runbooks/dr_failover.yml."""

from __future__ import annotations

import json
import time
from pathlib import Path

from ..evidence import drill, files
from ..evidence.drill_page import drill_page
from ..evidence.evaluation import evaluate, updated
from ..evidence.record_json import PhaseRecord, RunRecord
from ..probe.records import stamp
from ..region.detection import NO_LEASE
from ..region.lease import DRILL, Record


def write(root: Path, claim: Record, now: float) -> None:
    """Write the run record, once per claim.

    Every agent writes it on its own host under the same directory name, so one surviving host is enough to keep it.
    """
    note = json.loads(claim.note)
    claimed = note["at"]
    silent_since = claimed - note["silence_seconds"]
    directory = root / time.strftime("%Y%m%dT%H%M%SZ-dr_failover", time.gmtime(claimed))
    if (directory / drill.RECORD).exists():
        return
    cause = "no lease in" if note.get("cause") == NO_LEASE else "no heartbeat from"
    reason = f"{cause} {note['from']} for {note['silence_seconds']:.0f} s"
    record: RunRecord = {
        "format": drill.FORMAT,
        "runbook": "dr_failover",
        "drill": False,
        "reason": reason + (" during a drill" if claim.by == DRILL else ""),
        "operator": f"automatic@{note['agent']}",
        "git_commit": "",
        "inventory": "",
        "started": stamp(silent_since),
        "ended": stamp(now),
        "arguments": {"to": claim.region, "by": "itself"},
        "phases": [_phase(2, "Preflight", silent_since, claimed), _phase(5, "Switch", claimed, now)],
        "verdict": "passed",
        "failed_hosts": [],
        "facts": {"epoch": claim.epoch, "plan": note["plan"]},
        "fault": None,
        "failed_phase": None,
        "failed_task": None,
        "stopped": None,
        "rto_seconds": None,
        "rpo_seconds": None,
        "loss_window_seconds": None,
        "lost_acked_total": None,
        "lost_acked_writes": None,
    }
    run = drill.parse(record, directory.name)
    judgement = evaluate(run, None)
    directory.mkdir(parents=True, exist_ok=True)
    files.replace(directory / drill.PAGE, drill_page(run, None, judgement))
    files.replace(directory / drill.RECORD, json.dumps(updated(run, None, judgement), indent=1) + "\n")


def _phase(number: int, title: str, started: float, ended: float) -> PhaseRecord:
    return {
        "number": number,
        "title": title,
        "result": "ok",
        "started": stamp(started),
        "ended": stamp(ended),
        "seconds": round(ended - started, 3),
    }
