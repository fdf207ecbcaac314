"""The results and verdicts of `holdfast evidence report`, including every case that must not pass."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from holdfast.cli import main

from tests.support.service.drill_files import at, ended, good, phase, probe, record, run_report, verified, write
from tests.support.service.probe_lines import Lines


def test_a_drill_within_its_targets_passes_with_the_expected_rto(tmp_path: Path) -> None:
    """Writes fail from second 10 to 15. The RTO runs from the fault at 10 s to the next acknowledgement at 16.01 s."""
    code, result = run_report(write(tmp_path / "d", record(), good()))
    assert code == 0
    assert (result["verdict"], result["run_verdict"], result["measured"], result["reasons"]) == (
        "passed",
        "passed",
        True,
        [],
    )
    assert result["rto_seconds"] == pytest.approx(6.01)
    assert (result["rpo_seconds"], result["lost_acked_writes"], result["lost_acked_after_fault"]) == (0, 0, 0)
    assert result["refused_seconds"] == pytest.approx(16.01 - 9.01), (
        "the outage must span the gap between acknowledged writes"
    )
    assert result["measurement"]["moment_is"] == "fault"
    assert result["facts"]["fencing"] == "edges closed", "the runbook's facts are kept"


def test_writes_lost_before_and_after_the_fault_are_counted_separately(tmp_path: Path) -> None:
    lines = good(lost={"cp": [6, 8, 17]})
    code, result = run_report(write(tmp_path / "d", record(), lines))
    assert code == 0, "an RPO of 4 s is within 300 s"
    assert (result["lost_acked_writes"], result["lost_acked_after_fault"]) == (2, 1)
    assert result["rpo_seconds"] == pytest.approx(10 - 6.01)
    assert result["rto_seconds"] == pytest.approx(6.01), "the outage must end at write 16, which was not lost"


def test_an_acknowledged_write_that_was_lost_does_not_end_an_outage(tmp_path: Path) -> None:
    _, result = run_report(write(tmp_path / "d", record(), good(lost={"cp": [16, 17, 18]})))
    assert result["rto_seconds"] == pytest.approx(19.01 - 10)
    assert (result["rpo_seconds"], result["lost_acked_writes"], result["lost_acked_after_fault"]) == (0, 0, 3)


@pytest.mark.parametrize(
    ("targets", "reason"),
    [
        ({"rto_seconds": 6}, "RTO 6 s exceeds the target of 6 s"),
        ({"rpo_seconds": 10}, "RPO 11 s exceeds the target of 10 s"),
        ({"lost_acked_writes": 0}, "lost before the fault: 2 exceeds the target of 0"),
        ({"lost_acked_after_fault": 0}, "lost after the fault: 1 exceeds the target of 0"),
        ({"refused_seconds": 5}, "longest write outage 7 s exceeds the target of 5 s"),
    ],
)
def test_a_missed_target_fails(tmp_path: Path, targets: dict[str, float], reason: str) -> None:
    lines = good(lost={"cp": [6, 8, 17]})
    code, result = run_report(write(tmp_path / "d", record(targets=targets), lines))
    assert (code, result["verdict"], result["measured"]) == (3, "failed", True)
    assert result["reasons"] == [reason]
    met = {name: limit + 2 for name, limit in targets.items()}
    assert run_report(write(tmp_path / "e", record(targets=met), lines))[0] == 0, "control: looser targets are met"


def test_a_missed_goal_is_shown_but_does_not_fail_the_drill(tmp_path: Path) -> None:
    code, _ = run_report(write(tmp_path / "d", record(aims={"rto_seconds": 2, "rpo_seconds": 2}), good()))
    page = (tmp_path / "d/report.html").read_text()
    assert code == 0
    assert page.count("✗ missed") == 1
    assert page.count("✓ met") == 3


def test_the_default_targets_are_an_rto_of_15_minutes_and_an_rpo_of_5(tmp_path: Path) -> None:
    result = record()
    del result["targets"]
    assert run_report(write(tmp_path / "d", result, good()))[1]["targets"] == {"rto_seconds": 900, "rpo_seconds": 300}


def test_rto_is_that_of_the_worst_mode_and_losses_are_summed(tmp_path: Path) -> None:
    lines = Lines("cp", "ap")
    for number in range(1, 31):
        lines.write(number, float(number), "no_quorum" if 10 <= number < 14 else "ok", mode="cp")
        lines.write(number, float(number), "no_answer" if 10 <= number < 20 else "ok", mode="ap")
    verified(ended(lines), {"cp": [9], "ap": [7, 9]})
    _, result = run_report(write(tmp_path / "d", record(), lines))
    assert result["rto_seconds"] == pytest.approx(10.01)
    assert result["rpo_seconds"] == pytest.approx(10 - 7.01)
    assert result["lost_acked_writes"] == 3
    faces = result["measurement"]["faces"]
    assert faces["cp"]["rto_seconds"] == pytest.approx(4.01)
    assert (faces["ap"]["outcome_unknown"], faces["cp"]["outcome_unknown"]) == (10, 0)


def test_rto_is_that_of_the_last_client_to_recover(tmp_path: Path) -> None:
    """Two clients in one mode; the second recovers 8 s after the first."""
    lines = Lines("cp")
    second = dict(lines.records[0]["targets"][0], zone="b", writer="b-cp")  # type: ignore[index]
    lines.records[0]["targets"].append(second)  # type: ignore[index]
    for number in range(1, 31):
        lines.write(number, float(number), "no_quorum" if 10 <= number < 14 else "ok")
        lines.write(number, float(number), "no_quorum" if 10 <= number < 22 else "ok")
        lines.records[-1] |= {"writer": "b-cp", "zone": "b"}  # type: ignore[operator]
    verified(ended(lines))
    finals = [r for r in lines.records if r and r["type"] == "final"]
    by_b = {r["seq"] for r in lines.records if r and r.get("writer") == "b-cp" and r.get("outcome") == "ok"}
    half = [dict(r, writer="b-cp") for r in finals if r["seq"] in by_b]
    lines.records[-1:-1] = half
    _, result = run_report(write(tmp_path / "d", record(), lines))
    assert result["rto_seconds"] == pytest.approx(12.01)
    assert result["measurement"]["faces"]["cp"]["rto_client"] == "b-cp"


def test_an_outage_that_lasts_to_the_end_fails_regardless_of_the_target(tmp_path: Path) -> None:
    code, result = run_report(write(tmp_path / "d", record(), good(gap=(10, 99))))
    assert (code, result["verdict"], result["measured"]) == (3, "failed", True)
    assert result["rto_seconds"] == pytest.approx(20), "the RTO must run from the fault (10 s) to the last write (30 s)"
    assert result["reasons"] == ["CP: some clients had not recovered when the probe ended"]
    assert "at least 20 s" in (tmp_path / "d/report.html").read_text()


def test_a_second_outage_at_the_end_fails_too(tmp_path: Path) -> None:
    """The longest outage is over, but writes are failing again when the probe stops."""
    lines = Lines()
    for number in range(1, 41):
        lines.write(number, float(number), "no_quorum" if 10 <= number < 23 or number > 30 else "ok")
    code, result = run_report(write(tmp_path / "d", record(), verified(ended(lines, 41.0))))
    assert (code, result["rto_seconds"]) == (3, pytest.approx(13.01))
    assert result["reasons"] == ["CP: some clients had not recovered when the probe ended"]


def test_a_probe_that_ends_during_the_outage_does_not_count_as_recovered(tmp_path: Path) -> None:
    """The last surviving write is within ``Report.patience`` of the probe's end, but was made before the fault."""
    lines = verified(ended(probe(seconds=16, gap=(10, 99)), 17.0))
    code, result = run_report(write(tmp_path / "d", record(), lines))
    assert (code, result["measured"]) == (3, True)
    assert result["reasons"] == ["CP: some clients had not recovered when the probe ended"]


def test_a_stale_read_fails_the_drill_unless_the_write_it_missed_was_lost(tmp_path: Path) -> None:
    lines = probe()
    lines.read(8, 0, 20.0)
    verified(ended(lines))
    code, result = run_report(write(tmp_path / "d", record(), lines))
    assert (code, result["reasons"]) == (3, ["CP: 1 responses violated the consistency guarantee"])
    lost = probe()
    lost.read(8, 0, 20.0)
    assert run_report(write(tmp_path / "e", record(), verified(ended(lost), {"cp": [8]})))[0] == 0


def test_a_planned_switchover_is_measured_from_the_switch_phase(tmp_path: Path) -> None:
    for number, fault in enumerate((None, {"kind": "none", "at": at(12)})):
        result = record(runbook="dr_failback", fault=fault)
        code, result = run_report(write(tmp_path / f"d{number}", result, good(gap=(13, 15))))
        assert code == 0
        assert result["rto_seconds"] == pytest.approx(3.0), "the outage lasts from 12.01 s to 15.01 s"
        assert result["refused_seconds"] == pytest.approx(3.0)
        assert "longest write outage" in (tmp_path / f"d{number}/report.html").read_text().lower()


def test_several_switch_plays_count_as_one_phase(tmp_path: Path) -> None:
    phases = [phase(5, "Switch the nodes", 12, 14), phase(5, "Switch the names", 14, 33), phase(6, "Verify", 33, 40)]
    phases.insert(0, phase(5, "Switch nothing", 3, 4, result="skipped"))
    code, result = run_report(write(tmp_path / "d", record(phases=phases, fault=None), good()))
    assert code == 4
    assert result["reasons"] == ["not measured: the probe ended 3.0 s too early to observe the outcome"]
    phases[2]["ended"] = at(29)
    _, result = run_report(write(tmp_path / "e", record(phases=phases, fault=None), good(gap=(13, 16))))
    assert result["rto_seconds"] == pytest.approx(4.0), "the outage lasts from 12.01 s to 16.01 s"


def test_the_write_outage_is_zero_when_no_write_failed(tmp_path: Path) -> None:
    _, result = run_report(write(tmp_path / "d", record(), good(gap=(99, 99))))
    assert result["refused_seconds"] == 0
    assert result["rto_seconds"] == pytest.approx(1.0), "the measured RTO cannot be below the write interval"


@pytest.mark.parametrize("verdict", ["failed", "interrupted"])
def test_a_failed_runbook_keeps_its_verdict_despite_good_measurements(tmp_path: Path, verdict: str) -> None:
    result = record(verdict=verdict, failed_task="Promote db_s1")
    code, result = run_report(write(tmp_path / "d", result, good()))
    assert (code, result["verdict"]) == (3, verdict)
    assert result["reasons"][0].startswith("the runbook")
    again, result = run_report(tmp_path / "d")
    assert (again, result["verdict"], result["run_verdict"]) == (3, verdict, verdict)


@pytest.mark.parametrize(("lines", "code"), [(good(), 0), (good(gap=(10, 99)), 3), (ended(probe()), 4)])
def test_the_running_option_evaluates_a_drill_without_writing_files(
    tmp_path: Path, capsys: Any, lines: Lines, code: int
) -> None:
    """A running runbook's record has the verdict "interrupted"."""
    directory = write(tmp_path / "d", record(verdict="interrupted", ended=None), lines)
    before = (directory / "record.json").read_bytes()
    assert main(["evidence", "report", "--running", str(directory)]) == code
    assert json.loads(capsys.readouterr().out)["verdict"] == ("failed" if code else "passed")
    assert (directory / "record.json").read_bytes() == before
    assert not (directory / "report.html").exists()
    assert run_report(directory)[0] == (code or 3), "control: without --running the interruption counts"


def test_a_report_can_be_regenerated_after_verification(tmp_path: Path) -> None:
    """The runbook's own verdict is kept, so a drill that lacked measurements can pass once they are complete."""
    directory = write(tmp_path / "d", record(), ended(probe()))
    assert run_report(directory)[0] == 4
    write(directory, (directory / "record.json").read_text(), good())
    code, result = run_report(directory)
    assert (code, result["verdict"], result["rto_seconds"]) == (0, "passed", pytest.approx(6.01))
    before = (directory / "record.json").read_bytes()
    run_report(directory)
    assert (directory / "record.json").read_bytes() == before


def without(kind: str) -> Lines:
    lines = good()
    lines.records = [r for r in lines.records if r and r["type"] != kind]
    return lines


def stalled(start: float, end: float, jump: float | None = None, seconds: int = 30) -> Lines:
    lines = probe(seconds=seconds)
    lines.stall(start, end)
    if jump is not None:
        lines.records[-1]["clock_jump"] = jump  # type: ignore[index]
    return verified(ended(lines, seconds + 1.0))


def half_line() -> Lines:
    lines = good()
    lines.records[5] = None
    return lines


def late() -> Lines:
    lines = probe()
    for number in range(31, 41):
        lines.write(number, 30.5, "unsent")
    return verified(ended(lines))


def forgotten() -> Lines:
    lines = good()
    lines.records = [r for r in lines.records if r != {"type": "final", "writer": "a-cp", "seq": 3, "state": "present"}]
    return lines


def odd() -> Lines:
    lines = good()
    lines.records[3] = {"type": "request", "op": "write"}
    return lines


def short(count: int) -> Lines:
    return verified(ended(probe(seconds=count, gap=(99, 99)), count + 1))


UNMEASURED: dict[str, tuple[Callable[[], Lines | None], str]] = {
    "no file": (lambda: None, "probe.jsonl is missing"),
    "empty": (lambda: _emptied(), "empty"),
    "no run": (lambda: without("run"), "holdfast probe run"),
    "no end": (lambda: without("end"), "killed"),
    "not verified": (lambda: ended(probe()), "read back"),
    "one write not read back": (forgotten, "1 acknowledged writes were not read back"),
    "a damaged line": (half_line, "1 writes are missing"),
    "a line with no fields": (odd, "corrupt at line 4"),
    "stalled at once": (lambda: stalled(11, 16.1, seconds=60), "stalled for 5.1 s"),
    "stalled often": (lambda: stalled(20, 23.2), "stalled for 3.2 s"),
    "clock jumped ahead": (lambda: stalled(3, 3.06, 1.5), "stepped by 1.5 s"),
    "clock jumped back": (lambda: stalled(20, 20.06, -60.0), "stepped by 60.0 s"),
    "left out what was due": (late, "skipped 10 "),
    "ended before the fault": (lambda: short(8), "outside"),
    "ended before the switch was done": (lambda: short(13), "too early"),
    "down before the fault": (lambda: good(gap=(1, 16)), "no write was acknowledged in the 8.0 s before the fault"),
    "no target": (lambda: _no_target(), "no target"),
}


def _emptied() -> Lines:
    lines = Lines()
    lines.records = []
    return lines


def _no_target() -> Lines:
    lines = good()
    lines.records[0]["targets"] = []  # type: ignore[index]
    lines.records = [r for r in lines.records if r and r["type"] in ("run", "end", "verify_end")]
    lines.records[1]["requests"] = 0  # type: ignore[index]
    return lines


@pytest.mark.parametrize("case", UNMEASURED)
def test_an_unmeasured_drill_never_passes(tmp_path: Path, case: str) -> None:
    made, reason = UNMEASURED[case]
    code, result = run_report(write(tmp_path / "d", record(), made()))
    assert (code, result["verdict"], result["measured"]) == (4, "failed", False)
    assert any(reason in r and r.startswith("not measured: ") for r in result["reasons"]), result["reasons"]
    for name in ("rto_seconds", "rpo_seconds", "refused_seconds"):
        assert result[name] is None
    only_timings = case.startswith(("stalled", "clock", "left out"))
    assert result["lost_acked_writes"] == result["lost_acked_after_fault"] == (0 if only_timings else None)
    assert "not measured" in (tmp_path / "d/report.html").read_text()


@pytest.mark.parametrize("lines", [stalled(20, 22.9), stalled(11, 15.9, seconds=60), stalled(3, 3.06, 0.9)])
def test_short_stalls_and_small_clock_steps_are_tolerated(tmp_path: Path, lines: Lines) -> None:
    assert run_report(write(tmp_path / "d", record(), lines))[0] == 0


def test_a_client_must_have_been_served_shortly_before_the_fault(tmp_path: Path) -> None:
    """With 1 write/s and a 3 s timeout, a write must succeed in the 8 s before the fault at 10 s.

    A write acknowledged at 2.01 s qualifies, but one at 1.01 s does not.
    """
    assert run_report(write(tmp_path / "d", record(), good(gap=(3, 16))))[0] == 0
    assert run_report(write(tmp_path / "e", record(), good(gap=(2, 16))))[0] == 4


def test_a_non_drill_run_keeps_its_verdict_without_a_probe_log(tmp_path: Path) -> None:
    code, result = run_report(write(tmp_path / "d", record(drill=False)))
    assert (code, result["verdict"], result["measured"], result["rto_seconds"]) == (0, "passed", False, None)
    assert run_report(write(tmp_path / "e", record(drill=False, verdict="failed")))[0] == 3
    assert run_report(write(tmp_path / "f", record(drill=False), good()))[1]["rto_seconds"] == pytest.approx(6.01)


BROKEN: dict[str, Any] = {
    "half": '{"format": 1, "runb',
    "not an object": "[]",
    "deep": "[" * 200_000,
    "format": record(format=2),
    "no runbook": record(runbook=""),
    "targets as a list": record(targets=[900]),
    "no verdict": record(verdict=None),
    "no start": record(started=None),
    "start without a zone": record(started="2026-03-01T10:00:00"),
    "fault without a zone": record(fault={"kind": "power", "at": "2026-03-01T10:00:00"}),
    "target NaN": record(targets={"rto_seconds": float("nan")}),
    "target text": record(targets={"rto_seconds": "900"}),
    "target negative": record(targets={"rpo_seconds": -1}),
    "drill as text": record(drill="yes"),
}


@pytest.mark.parametrize("case", BROKEN)
def test_a_broken_record_is_refused_and_left_alone(tmp_path: Path, case: str) -> None:
    directory = write(tmp_path / "d", BROKEN[case], good())
    before = (directory / "record.json").read_bytes()
    assert main(["evidence", "report", str(directory)]) == 2
    assert (directory / "record.json").read_bytes() == before
    assert not (directory / "report.html").exists()


def test_no_half_written_file_is_left(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = write(tmp_path / "d", record(), good())
    before = (directory / "record.json").read_bytes()

    def full(_handle: int) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("os.fsync", full)
    assert main(["evidence", "report", str(directory)]) == 2
    assert (directory / "record.json").read_bytes() == before
    assert sorted(p.name for p in directory.iterdir()) == ["probe.jsonl", "record.json"]
