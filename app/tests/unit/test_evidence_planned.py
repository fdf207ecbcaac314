"""Which drills may lose writes, and that an unreliable measurement hides neither a loss nor a violation."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from holdfast.cli import main

from tests.support.service.drill_files import at, ended, probe, record, verified, write
from tests.support.service.probe_lines import Lines

FAILBACK = {"runbook": "dr_failback", "fault": {"kind": "none", "at": at(10)}}


def judged(directory: Path, lines: Lines, **more: Any) -> tuple[int, dict[str, Any]]:
    """Evaluate a drill twice, because its stored record must get the same verdict again."""
    write(directory, record(**more), lines)
    [code] = {main(["evidence", "report", str(directory)]) for _ in range(2)}
    return code, json.loads((directory / "record.json").read_text())


def log(stall: bool = False, **lost: list[int]) -> Lines:
    lines = probe("cp", "ap", seconds=60)
    if stall:
        lines.stall(40, 45.1)
    return verified(ended(lines, 61), lost)


@pytest.mark.parametrize(
    ("runbook", "lost", "targets", "code"),
    [
        ("dr_failback", {}, {}, 0),
        ("dr_failback", {"cp": [9]}, {"rto_seconds": 900, "rpo_seconds": 300}, 3),
        ("dr_failback", {"ap": [17]}, {}, 3),
        ("dr_failback", {"cp": [9]}, {"lost_acked_total": 1}, 0),
        ("dr_failback", {"cp": [9]}, {"lost_acked_writes": 1}, 0),
        ("dr_failback", {"cp": [17]}, {"lost_acked_writes": 1}, 3),
        ("restore_node", {"cp": [9]}, {}, 3),
        ("restore_node", {"cp": [17]}, {"lost_acked_writes": 0}, 3),
        ("restore_node", {"cp": [9]}, {"lost_acked_total": 1}, 0),
        ("restore_node", {"ap": [9]}, {}, 0),
        ("dr_failover", {"cp": [9], "ap": [9]}, {}, 0),
    ],
)
def test_planned_operations_lose_only_what_a_target_allows(tmp_path, runbook, lost, targets, code) -> None:
    assert judged(tmp_path, log(**lost), **FAILBACK | {"runbook": runbook}, targets=targets)[0] == code


@pytest.mark.parametrize(("lost", "expected"), [([], 4), ([7, 8, 9], 3)])
def test_a_stall_voids_only_the_timings(tmp_path, lost, expected) -> None:
    code, result = judged(tmp_path, log(stall=True, cp=lost), **FAILBACK)
    assert (code, result["lost_acked_total"]) == (expected, len(lost))
    assert (result["measured"], result["rto_seconds"], result["loss_window_seconds"]) == (False, None, None)
    assert ('class="verdict failed"' in (tmp_path / "report.html").read_text()) == bool(lost)


@pytest.mark.parametrize("flaw", ["end", "verify_end", "second read-back failed", "fault outside the run"])
def test_an_incomplete_measurement_does_not_hide_a_loss(tmp_path, flaw) -> None:
    lines = log(cp=[9])
    lines.records = [line for line in lines.records if line["type"] != flaw]
    if flaw == "second read-back failed":
        lines.verified(never_read=[7, 9])
    fault = {"kind": "none", "at": at(99 if flaw == "fault outside the run" else 10)}
    code, result = judged(tmp_path, lines, runbook="dr_failback", fault=fault)
    assert (code, result["measured"], result["lost_acked_total"]) == (3, False, 1)


@pytest.mark.parametrize("finding", ["stale read", "two holders", "CP loss with a zone"])
def test_a_stall_does_not_hide_a_broken_guarantee(tmp_path, finding) -> None:
    lines = log(stall=True, cp=[9])
    assert judged(tmp_path, lines)[0] == 4
    if finding == "stale read":
        lines.read(21, 0, 22)
    elif finding == "two holders":
        lines.records += [{"type": "grant", "version": f"00000001.{n:016x}", "m1": n, "until": 3} for n in (1, 2)]
    else:
        lines.records[0]["lost_zone"] = "b"
    assert judged(tmp_path, lines)[0] == 3


def test_a_stale_read_after_a_failover_is_no_violation_until_the_write_was_read_back(tmp_path) -> None:
    lines = probe()
    lines.read(9, 0, 22)
    assert judged(tmp_path, ended(lines))[0] == 4


@pytest.mark.parametrize(("lost", "code"), [([3, 9], 4), ([1, 9], 3)])
def test_a_loss_window_that_the_stall_cannot_explain_misses_the_rpo(tmp_path, lost, code) -> None:
    assert judged(tmp_path, log(stall=True, cp=lost), targets={"rpo_seconds": 2})[0] == code
