"""Builds synthetic drill directories, so that tests know every expected result exactly."""

from __future__ import annotations

import json
from datetime import date, timedelta
from pathlib import Path
from typing import Any

from holdfast.cli import main
from holdfast.probe.records import stamp

from tests.support.service.probe_lines import MONO, WALL, Lines


def at(seconds: float) -> str:
    return stamp(WALL + seconds)


def phase(number: int, title: str, start: float, end: float, **more: Any) -> dict[str, Any]:
    slow = [{"task": f"Wait for {title}", "seconds": round((end - start) / 2, 2)}]
    return {
        "number": number,
        "title": title,
        "started": at(start),
        "ended": at(end),
        "result": "ok",
        "tasks": 4,
        "seconds": end - start,
        "ansible_seconds": round((end - start) / 3, 3),
        "slowest": slow,
    } | more


def record(**more: Any) -> dict[str, Any]:
    """The record of a drill with its fault 10 s after the probe's start, and its switch from 12 to 15 s."""
    return {
        "format": 1,
        "runbook": "dr_failover",
        "drill": True,
        "reason": "quarterly drill",
        "operator": "ops",
        "git_commit": "0123abc",
        "inventory": "inventories/lab",
        "started": at(1),
        "ended": at(25),
        "arguments": {"drill": True},
        "phases": [phase(1, "Open", 1, 2), phase(2, "Preflight", 2, 9), phase(5, "Switch", 12, 15)],
        "fault": {"kind": "power", "at": at(10)},
        "verdict": "passed",
        "failed_task": None,
        "facts": {"fencing": "edges closed", "lag": {"db_s1": 0.2, "db_s2": None}},
        "targets": {"rto_seconds": 900, "rpo_seconds": 300},
        "rto_seconds": None,
        "rpo_seconds": None,
        "lost_acked_writes": None,
    } | more


def probe(*modes: str, gap: tuple[float, float] = (10, 16), seconds: int = 30) -> Lines:
    """A probe log with one write per second and mode, failing during ``gap``. Not yet ended or verified."""
    lines = Lines(*modes)
    for number in range(1, seconds + 1):
        for mode in modes or ("cp",):
            refused = gap[0] <= number < gap[1]
            lines.write(number, float(number), "no_quorum" if refused else "ok", mode=mode)
    return lines


def verified(lines: Lines, lost: dict[str, list[int]] | None = None) -> Lines:
    """Add verification records: every acknowledged write is present, except those in ``lost``."""
    lost = lost or {}
    for mode in [t["mode"] for t in lines.records[0]["targets"]]:  # type: ignore[index]
        acked = [
            r["seq"]
            for r in lines.records
            if r and r["type"] == "request" and r["op"] == "write" and r["mode"] == mode and r["outcome"] == "ok"
        ]
        gone = lost.get(mode, [])
        for seq in acked:
            state = "lost" if seq in gone else "present"
            lines.records.append({"type": "final", "writer": f"a-{mode}", "seq": seq, "state": state})
    lines.records.append({"type": "verify_end"})
    return lines


def ended(lines: Lines, at_second: float = 31.0) -> Lines:
    requests = sum(1 for r in lines.records if r and r["type"] == "request")
    lines.records.append(
        {"type": "end", "reason": "SIGTERM", "m1": MONO + at_second, "requests": requests, "cpu_seconds": 1.0}
    )
    return lines


def write(directory: Path, of: dict[str, Any] | str, lines: Lines | None = None) -> Path:
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "record.json").write_text(of if isinstance(of, str) else json.dumps(of))
    if lines is not None:
        text = "".join("half a li\n" if r is None else json.dumps(r) + "\n" for r in lines.records)
        (directory / "probe.jsonl").write_text(text)
    return directory


def dated(root: Path, day: str, **more: Any) -> Path:
    """Create and return the directory of an evaluated drill on ``day``. By default the drill passed."""
    times = {"started": f"{day}T10:00:00Z", "ended": f"{day}T10:02:00Z"}
    content = record(**times, measured=True, rto_seconds=19.5, rpo_seconds=0.4, lost_acked_writes=3) | more
    directory = root / f"{day.replace('-', '')}T100000Z-{content['runbook']}"
    write(directory, content)
    return directory


def year(root: Path) -> None:
    """Create the run records of 2025.

    They include a failed drill, a quarter without a drill, an incident, and a corrupt record of a weekly restore test.
    """
    for day, rto in (("2024-10-15", 20), ("2025-01-15", 22), ("2025-04-16", 45), ("2025-10-15", 14)):
        dated(root, day, rto_seconds=rto, operator_name="anna", operator_key="SHA256:" + "k" * 43)
    dated(root, "2025-04-15", verdict="failed", rto_seconds=40, targets={"rto_seconds": 30}, reasons=["RTO too long"])
    plain = {"drill": False} | dict.fromkeys(("rto_seconds", "rpo_seconds", "lost_acked_writes"))
    arguments = {"to": "west", "accept_unfenced": "east", "accept_stale_checkout": False}
    dated(root, "2025-08-05", **plain, reason="east lost <b>power</b>", arguments=arguments)
    for week in range(53):
        dated(root, str(date(2024, 12, 29) + timedelta(weeks=week)), **plain, runbook="restore_drill")
    (root / "20250302T100000Z-restore_drill/record.json").write_text("{")


def run_report(directory: Path) -> tuple[int, dict[str, Any]]:
    code = main(["evidence", "report", str(directory)])
    assert (directory / "report.html").read_text().startswith("<!DOCTYPE html>")
    return code, json.loads((directory / "record.json").read_text())


def good(*modes: str, lost: dict[str, list[int]] | None = None, gap: tuple[float, float] = (10, 16)) -> Lines:
    return verified(ended(probe(*modes, gap=gap)), lost)
