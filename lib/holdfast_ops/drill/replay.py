"""Summarizes the output of `holdfast region replay` for the operator."""

import json


def drill_replay_summary(output: str) -> str:
    """Summarizes the replay's JSON `output`, which is empty if no replay ran.

    Drills' keys are counted only if they were written back: the others are no loss.
    Keys are user data, so repr() escapes their control characters.
    """
    if not output:
        return "There is nothing to write back."
    total = json.loads(output)
    result = total.get("applications", total)
    written, drills = result["replayed"], total["replayed"] - result["replayed"]
    parts = [f"Wrote back {written or 'no'} application {'key' if written == 1 else 'keys'}"]
    if result["already"]:
        parts.append(f"{result['already']} already had the value")
    if left := sum(result["left"].values()):
        parts.append(f"skipped {left} in conflict with a newer write or a restore")
    if result["changed"]:
        keys = ", ".join(map(repr, result["changed_keys"]))
        more = ", ..." if result["changed"] > len(result["changed_keys"]) else ""
        parts.append(f"skipped {result['changed']} that changed during this run ({keys}{more})")
    if drills:
        parts.append(f"wrote back {drills} test {'key' if drills == 1 else 'keys'} of drills")
    return "; ".join(parts) + "."


FILTERS = {"drill_replay_summary": drill_replay_summary}
