"""Counts a returning region's unreplicated writes for the run's record."""

import json
from collections import Counter


def region_unreplicated(export: str, replay: str = "") -> dict[str, int]:
    """Counts the writes in the output of `holdfast region compare` and `holdfast region replay`.

    Either is empty if it did not run.

    found = recovered + left. Conflicts are among those left, and include keys that changed between the export and the
    replay. These totals include drills' keys. Applications wrote found - drill keys, and the counts that start with
    `application_` cover only those.
    """
    counts: Counter[str] = Counter()
    for line in map(json.loads, filter(None, export.split("\n"))):
        if "class" in line:
            counts.update({"found": 1, line["class"]: 1, "drill": int(line.get("drill", False))})
            counts["application_conflict"] += line["class"] == "conflict" and not line.get("drill")
    result = json.loads(replay or "{}")
    applications = result.get("applications", {})
    recovered = result.get("replayed", 0) + result.get("already", 0)
    return {
        "found": counts["found"],
        "drill": counts["drill"],
        "recovered": recovered,
        "left": counts["found"] - recovered,
        "conflict": counts["conflict"] + result.get("changed", 0),
        "application_recovered": applications.get("replayed", 0) + applications.get("already", 0),
        "application_conflict": counts["application_conflict"] + applications.get("changed", 0),
    }


FILTERS = {"region_unreplicated": region_unreplicated}
