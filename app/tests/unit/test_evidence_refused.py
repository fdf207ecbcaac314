"""A drill that stopped before its fault is reported with its cause alone, and keeps its verdict and exit code."""

from __future__ import annotations

from datetime import date
from pathlib import Path
from typing import Any

import pytest

from holdfast.evidence.history import runs
from holdfast.evidence.index_page import index_page
from holdfast.evidence.period import summarize
from holdfast.evidence.textfile import textfile

from tests.support.service.drill_files import at, ended, phase, probe, record, run_report, write

TASK = "Check the standby"


def stopped(**more: Any) -> dict[str, Any]:
    fields = {"verdict": "failed", "failed_task": TASK, "fault": None, "phases": [phase(1, "Open", 1, 2)]}
    return record(**fields | more)


@pytest.mark.parametrize("runbook", ["dr_failover", "dr_failback", "restore_node", "zone_drill"])
@pytest.mark.parametrize("probed", [False, True])
def test_a_refused_drill_gives_only_its_cause(tmp_path: Path, runbook: str, probed: bool) -> None:
    code, result = run_report(write(tmp_path / "d", stopped(runbook=runbook), ended(probe()) if probed else None))
    assert (code, result["verdict"], result["measured"]) == (4, "failed", False)
    assert [TASK in reason for reason in result["reasons"]] == [True]
    assert 'class="verdict refused"' in (tmp_path / "d/report.html").read_text()
    assert 'class="badge refused"' in index_page(runs(tmp_path), 0)
    assert f'holdfast_drill_last_run_success{{runbook="{runbook}"}} 0\n' in textfile(runs(tmp_path))


def test_a_drill_that_was_interrupted_before_its_fault_misses_no_measurement(tmp_path: Path) -> None:
    code, result = run_report(write(tmp_path / "d", stopped(verdict="interrupted", failed_task=None)))
    assert (code, result["verdict"], len(result["reasons"])) == (4, "interrupted", 1)
    assert 'class="badge interrupted"' in index_page(runs(tmp_path), 0)


@pytest.mark.parametrize(
    "more",
    [
        {"fault": {"kind": "power", "at": at(10)}},
        {"fault": {"kind": "none", "at": at(10)}},
        {"phases": [phase(5, "Switch", 12, 15)]},
        {"phases": "damaged"},
        {"verdict": "passed"},
        {"verdict": "interrupted", "ended": None},
    ],
)
def test_a_drill_that_may_have_started_still_needs_its_measurements(tmp_path: Path, more: dict[str, Any]) -> None:
    _, result = run_report(write(tmp_path / "d", stopped(**more)))
    assert any("probe.jsonl" in reason for reason in result["reasons"])
    assert 'class="badge unmeasured"' in index_page(runs(tmp_path), 0)


def test_the_period_report_says_that_the_drill_was_refused(tmp_path: Path) -> None:
    write(tmp_path / "d", stopped(reasons=["not measured: probe.jsonl is missing"]))
    [run] = summarize(runs(tmp_path), date(2020, 1, 1), date(2040, 1, 1), [], 0)["runs"]
    assert run["verdict"] == "failed"
    assert run["failure"].startswith("refused")
    assert run["failure"].endswith(TASK)
