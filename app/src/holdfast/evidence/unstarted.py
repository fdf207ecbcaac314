"""Recognizes a drill that stopped before its fault. It has nothing to measure, so reports give only the cause. Pure."""

from __future__ import annotations

from .record_json import RunRecord

EXPLANATION = "the drill did not start, and no fault was injected"
BEFORE_SWITCH = (1, 2, 3, 4)


def unstarted(record: RunRecord) -> str | None:
    """Return "refused" or "interrupted" if the drill stopped before its fault, else None.

    The word is only displayed: a refused drill's stored verdict is "failed". Role `drill` records the fault before it
    injects it, even a fault of kind "none". The phases are checked too, because an operator's runbook may record none.
    """
    phases = record.get("phases")
    if not (record.get("drill") and record.get("ended") and isinstance(phases, list)):
        return None
    if record.get("fault") or record.get("rto_seconds") is not None:
        return None
    if not all(isinstance(phase, dict) and phase.get("number") in BEFORE_SWITCH for phase in phases):
        return None
    verdict = record.get("run_verdict") or record.get("verdict")
    return "refused" if verdict == "failed" else "interrupted" if verdict == "interrupted" else None
