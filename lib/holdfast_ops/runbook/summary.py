"""The result of a runbook, from its record.json: printed at the end of every run, and by `bin/lab drill`."""

from pathlib import Path

from holdfast.evidence import unreplicated
from holdfast.evidence.record_json import RunRecord
from holdfast.evidence.unstarted import EXPLANATION, unstarted

Row = tuple[str, str]
#: Files in a run's directory that the summary's file list omits: they have a row of their own, or only the report reads
#: them.
UNLISTED = ("record.json", "report.html", "probe.*", ".guardian", "group_vars", "callback_plugins")


def rows(record: RunRecord, directory: Path) -> list[Row]:
    """The verdict, what was measured, and what the run wrote into `directory`."""
    facts = record["facts"]
    found = [("Verdict", _verdict(record))]
    # Older records have no loss window, and their rpo_seconds leaves out writes lost after the fault.
    window, after = record.get("loss_window_seconds"), record.get("lost_acked_after_fault") or 0
    for label, name, seconds, bound in (
        ("RTO", "rto_seconds", record["rto_seconds"], ""),
        ("RPO", "rpo_seconds", window or record["rpo_seconds"], "at least " if window is None and after else ""),
    ):
        if seconds is not None:
            target = f" (target {float(record['targets'][name]):g} s)" if name in record["targets"] else ""
            found.append((label, f"{bound}{float(seconds):.1f} s{target}"))
    if record["lost_acked_writes"] is not None:
        found.append(("Lost writes", str(record.get("lost_acked_total") or int(record["lost_acked_writes"]) + after)))
    if counts := facts.get("unreplicated_writes"):
        found.append(("Recovered", unreplicated.describe(counts)))
    if hosts := facts.get("unreachable_hosts"):
        found.append(("Unreachable", ", ".join(hosts)))
    if (directory / "report.html").exists():
        found.append(("Report", str(directory / "report.html")))
    found.append(("Record", str(directory / "record.json")))
    if others := [path.name for path in sorted(directory.iterdir()) if not any(map(path.match, UNLISTED))]:
        found.append(("Other files", ", ".join(others)))
    return found


def _verdict(record: RunRecord) -> str:
    reasons = record.get("reasons", [])
    if word := unstarted(record):  # the first reason names the failed task, which the row Cause explains
        return "\n".join([f"{word}: {EXPLANATION}", *reasons[1:]])
    return "\n".join(filter(None, [record["verdict"], record["facts"].get("outcome"), *reasons]))


def text(table: list[Row]) -> str:
    """Format the rows as two aligned columns. A value may have several lines."""
    return "\n".join(f"{label + ':':<13}{value}".replace("\n", "\n" + " " * 13) for label, value in table)
