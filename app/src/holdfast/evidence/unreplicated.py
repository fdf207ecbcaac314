"""Describes a returning region's unreplicated writes, for the run's summary and its report. Pure.

Only applications' keys are counted. A drill rewrites its own keys before and after the failover, so they differ between
the regions even if nothing was lost. Its client reads every write back, and reports those that really were lost.
"""

from __future__ import annotations

from collections.abc import Mapping

FIELDS = ("found", "drill", "recovered", "conflict")


def describe(counts: Mapping[str, float | None]) -> str:
    """Describe the record's ``facts.unreplicated_writes``. A damaged count is None."""
    if any(counts.get(name) is None for name in FIELDS):
        return "unknown, because the counts in record.json are damaged"
    known = {name: int(value) for name, value in counts.items() if value is not None}
    found, drill, recovered, conflict = (known[name] for name in FIELDS)
    own = found - drill
    own_recovered, own_conflict = known.get("application_recovered"), known.get("application_conflict")
    if own_recovered is None or own_conflict is None:  # an older record, which has only the totals
        if own and drill:
            return (
                f"applications had {own} possibly unreplicated writes; together with {drill} test keys of drills, "
                f"{recovered} were written back{_left(found - recovered, conflict)}"
            )
        own_recovered, own_conflict = (recovered, conflict) if own else (0, 0)
    text = "nothing to recover; no unreplicated application writes were found"
    if own:
        left = _left(own - own_recovered, own_conflict)
        text = f"{own_recovered} of {own} possibly unreplicated application writes{left}"
    if replayed := recovered - own_recovered:
        text += f" (test keys of drills written back: {replayed})"
    return text


def _left(left: int, conflict: int) -> str:
    return f"; {left} left, {conflict} of them in conflict with newer writes" if left else ""
