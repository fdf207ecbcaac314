"""The result of a runbook, from its record.json: printed at the end of every run, and by `bin/lab drill`."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

Row = tuple[str, str]
#: Files in a run's directory that have a row of their own, or that only the report reads.
UNLISTED = ("record.json", "report.html", "probe.*", "group_vars")


def rows(record: Mapping[str, Any], directory: Path) -> list[Row]:
    """The verdict, what was measured, and what the run wrote into `directory`."""
    facts = record["facts"]
    found = [("Verdict", "\n".join(filter(None, [record["verdict"], facts.get("outcome"), *record.get("reasons", [])])))]
    for label, name in (("RTO", "rto_seconds"), ("RPO", "rpo_seconds")):
        if record[name] is not None:
            target = f" (target {float(record['targets'][name]):g} s)" if name in record["targets"] else ""
            found.append((label, f"{float(record[name]):.1f} s{target}"))
    if record["lost_acked_writes"] is not None:
        after = record.get("lost_acked_after_fault")
        found.append(
            ("Lost writes", f"{record['lost_acked_writes']}" + (f" from before the fault, {after} from after it" if after else ""))
        )
    if hosts := facts.get("unreachable_hosts"):
        found.append(("Unreachable", ", ".join(hosts)))
    if (directory / "report.html").exists():
        found.append(("Report", str(directory / "report.html")))
    found.append(("Record", str(directory / "record.json")))
    if others := [path.name for path in sorted(directory.iterdir()) if not any(map(path.match, UNLISTED))]:
        found.append(("Other files", ", ".join(others)))
    return found


def text(table: list[Row]) -> str:
    """Aligned in two columns; a value may have several lines."""
    return "\n".join(f"{label + ':':<13}{value}".replace("\n", "\n" + " " * 13) for label, value in table)
