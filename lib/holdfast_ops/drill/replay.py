"""Summarizes the output of `holdfast region replay` for the operator."""

import json


def drill_replay_summary(output: str) -> str:
    """Summarizes the replay's JSON `output`, which is empty if no replay ran.

    Keys are user data, so repr() escapes their control characters.
    """
    if not output:
        return "There is nothing to write back."
    result = json.loads(output)
    parts = [f"Wrote back {result['replayed']} {'key' if result['replayed'] == 1 else 'keys'}"]
    if result["already"]:
        parts.append(f"{result['already']} already had the value")
    if left := sum(result["left"].values()):
        parts.append(f"skipped {left} in conflict with a newer write or a restore")
    if result["changed"]:
        keys = ", ".join(map(repr, result["changed_keys"]))
        more = ", ..." if result["changed"] > len(result["changed_keys"]) else ""
        parts.append(f"skipped {result['changed']} that changed during this run ({keys}{more})")
    return "; ".join(parts) + "."


FILTERS = {"drill_replay_summary": drill_replay_summary}
