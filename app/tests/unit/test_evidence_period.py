"""`holdfast evidence period` reports gaps in drill coverage with exact dates, and accounts for every run record."""

from __future__ import annotations

import hashlib
import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from holdfast.agent import record as agent_record
from holdfast.cli import main
from holdfast.evidence import period
from holdfast.region.lease import AGENT, CLAIMED, DRILL, Record

from tests.support.service.drill_files import dated, year


def report(root: Path, first: str = "2025-01-01", last: str = "2025-12-31", code: int = 3) -> Any:
    assert main(["evidence", "period", str(root), "--from", first, "--to", last, "--out", str(root)]) == code
    path = root / f"recovery-{first}-{last}.json"
    return json.loads(path.read_text()) | {"page": path.with_suffix(".html").read_text()}


def test_a_quarter_without_a_drill_is_reported_as_a_gap(tmp_path: Path) -> None:
    year(tmp_path)
    found = report(tmp_path)
    assert [(gap["kind"], gap["from"], gap["to"], gap["days"]) for gap in found["gaps"]] == [
        ("drill", "2025-07-18", "2025-10-14", 89),
        ("restore_test", "2025-03-04", "2025-03-08", 5),
    ]
    assert [len(quarter["drills"]) for quarter in found["quarters"]] == [1, 1, 0, 1]
    assert [quarter["unreadable"] for quarter in found["quarters"]] == [1, 0, 0, 0]
    second = found["quarters"][1]["drills"]["dr_failover"]
    assert (second["runs"], second["passed"], second["rto"]["seconds"], second["rto"]["missed"]) == (2, 1, 40, True)
    [incident] = [run for run in found["runs"] if run["kind"] == "incident"]
    assert incident["overrides"] == {"accept_unfenced": "east"}
    assert incident["sha256"] == hashlib.sha256((tmp_path / incident["run"] / "record.json").read_bytes()).hexdigest()
    for text in ("2025-07-18", "20250302T100000Z", "accept_unfenced=east", "&lt;b&gt;", "anna", incident["sha256"]):
        assert text in found["page"]
    assert len(report(tmp_path, "2025-01-05", "2025-01-15", code=0)["runs"]) == 3


@pytest.mark.parametrize(
    "change",
    [
        {"verdict": "failed"},
        {"verdict": "interrupted", "ended": None},
        {"measured": False},
        {"drill": False},
        {"runbook": "restore_node"},
        {"runbook": "zone_drill", "facts": {"has_standby": True}},
        {"runbook": "restore_drill", "drill": False, "arguments": {"host": "a1"}},
    ],
)
def test_failed_or_partial_tests_do_not_count_towards_coverage(tmp_path: Path, change: dict[str, Any]) -> None:
    dated(tmp_path, "2025-06-01", **change)
    assert [gap["days"] for gap in report(tmp_path)["gaps"]] == [365, 365]


@pytest.mark.parametrize("runbook", ["zone_drill", "dr_failback"])
def test_zone_and_failback_drills_count_towards_drill_coverage(tmp_path: Path, runbook: str) -> None:
    dated(tmp_path, "2025-01-01", runbook=runbook)
    assert report(tmp_path)["gaps"][0]["from"] == "2025-04-04"


def test_damaged_and_missing_records_are_listed(tmp_path: Path) -> None:
    broken = [dated(tmp_path, f"2025-01-0{day}") for day in (1, 2)]
    (broken[0] / "record.json").unlink()
    (broken[1] / "record.json").write_bytes(bytes(99))
    broken += [dated(tmp_path, "2025-01-03", started="2035-01-03T10:00:00Z"), tmp_path / "renamed"]
    broken[-1].mkdir()
    (broken[-1] / "record.json").touch()
    broken += [dated(tmp_path, "2025-01-04", started="0001-01-01T00:00+10:00"), tmp_path / "20250105T000000Z-deleted"]
    dated(tmp_path, "2025-01-06", previous_run=broken[-1].name, rto_seconds=10**400, arguments=7)
    found = report(tmp_path)
    assert {run["run"] for run in found["unreadable"]} == {path.name for path in broken}
    assert all(path.name in found["page"] for path in broken)
    assert main(["evidence", "index", str(tmp_path)]) == 0


def test_a_period_beyond_the_monitors_retention_is_marked_incomplete(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    year(tmp_path)
    monkeypatch.setattr(period, "MONITOR_RUNS", 2)
    assert report(tmp_path, first="2025-12-21")["incomplete_until"] == "2025-12-21"
    assert report(tmp_path, first="2025-12-22", code=0)["incomplete_until"] is None


@pytest.mark.parametrize(("by", "kind"), [(AGENT, "incident"), (DRILL, "other")])
def test_an_automatic_failover_is_an_incident_unless_a_drill_triggered_it(tmp_path: Path, by: str, kind: str) -> None:
    note = {"at": 1_750_000_000, "agent": "west/db_g1", "from": "east", "silence_seconds": 6, "plan": []}
    agent_record.write(tmp_path, Record(CLAIMED, "west", 2, 11, by, json.dumps(note)), 1_750_000_008)
    assert [(run["kind"], run["seconds"]) for run in report(tmp_path)["runs"]] == [(kind, 14)]


def test_records_from_every_release_are_readable(tmp_path: Path) -> None:
    """released_records.jsonl has two records written by each release: a failed run and an evaluated drill."""
    for day, line in enumerate(Path(__file__).with_name("released_records.jsonl").read_text().splitlines(), 1):
        (run := tmp_path / str(day)).mkdir()
        (run / "record.json").write_text(line.replace(json.loads(line)["started"][:10], f"2025-01-0{day}"))
    runs = report(tmp_path)["runs"]
    assert [(run["verdict"], run["overrides"]) for run in runs[::2]] == [("failed", {"accept_unfenced": "east"})] * 3
    assert [(run["covers"], run["lost_writes"], run["rpo"]["at_least"]) for run in runs[1::2]] == [(True, 2, True)] * 3


def test_a_future_start_date_is_rejected_and_a_future_end_date_becomes_today(tmp_path: Path) -> None:
    command, later = ["evidence", "period", str(tmp_path), "--out", str(tmp_path)], "9999-12-31"
    assert main([*command, "--from", later]) == 2
    assert main([*command, "--from", "2025-01-01", "--to", later]) == 3
    [found] = [json.loads(path.read_text()) for path in tmp_path.glob("*.json")]
    assert found["to"] == found["gaps"][0]["to"] == found["generated"][:10]


def test_other_folders_and_copies_are_left_out_and_are_no_findings(tmp_path: Path) -> None:
    year(tmp_path)
    before = report(tmp_path, "2025-01-05", "2025-01-15", code=0)
    [run] = tmp_path.glob("20250115T*-dr_failover")
    others = [shutil.copytree(run, tmp_path / name).name for name in (f"{run.name} (1)", "copy")]
    (tmp_path / "lost+found").mkdir()
    after = report(tmp_path, "2025-01-05", "2025-01-15", code=0)
    assert after["runs"] == before["runs"]
    assert [one["run"] for one in after["left_out"]] == [*others, "lost+found"]
    assert "lost+found" in after["page"]


def test_only_this_deployments_runs_count(tmp_path: Path) -> None:
    history = [
        (False, "/srv/staging", None),
        (True, "/srv/prod/hosts.yml", None),
        (True, "/srv/renamed", None),
        (True, "/home/anna/clone", None),
        (True, "", None),  # written by a host
        (True, "/srv/prod", ["192.0.2.9"]),  # before a recovery
        (True, "/home/ben/kv", ["192.0.2.9"]),
        (True, "/home/cleo/holdfast-prod", None),
        (True, "/home/anna/clone", ["192.0.2.1", "192.0.2.2"]),
        (False, "/srv/staging/prod", ["198.51.100.1"]),
        (False, "/srv/staging", ["198.51.100.1"]),
    ]
    counts = {
        dated(tmp_path, f"2025-01-{day:02}", inventory=inventory, addresses=addresses).name: ours
        for day, (ours, inventory, addresses) in enumerate(history, 1)
    }
    options = ["--inventory=prod", "--alias=renamed", "--address=192.0.2.1", "--from=2025-01-01", f"--out={tmp_path}"]
    main(["evidence", "period", str(tmp_path), *options])
    [found] = [json.loads(path.read_text()) for path in tmp_path.glob("*.json")]
    assert {one["run"]: part == "runs" for part in ("runs", "left_out") for one in found[part]} == counts
    assert [one["inventory"] for one in found["unattributed"]] == ["/home/cleo/holdfast-prod"]
