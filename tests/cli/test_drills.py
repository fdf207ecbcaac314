"""bin/drills: its statistics, limits and refusals. Needs no lab."""

import argparse
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from holdfast_cli import playbook, progress, smoke_test
from holdfast_cli.dev import drill_numbers, drills
from holdfast_cli.lab import drill as lab_drill
from holdfast_cli.lab import hosts, machine
from holdfast_ops import paths
from holdfast_ops.errors import Problem

from tests.support import ROOT
from tests.support.lab import regions
from tests.support.runbook_stage import Stage
from tests.support.waiting import wait_for


def record(runbook="dr_failover", **changed):
    """The record of a successful drill."""
    phases = [
        {"title": "Open", "seconds": 7.0, "ansible_seconds": 1.5},
        {"title": "Switch", "seconds": 4.0, "ansible_seconds": 2.0},
    ]
    good = {
        "runbook": runbook,
        "verdict": "passed",
        "reasons": [],
        "phases": phases,
        "rto_seconds": 12.0,
        "rpo_seconds": 0.2,
    }
    return good | {"lost_acked_writes": 0, "lost_acked_after_fault": 0, "refused_seconds": 3.0} | changed


def drill(runbook="dr_failover", **changed):
    return drill_numbers.read(record(runbook, **changed), "x-" + runbook)


@pytest.mark.parametrize("runbook", drill_numbers.LIMITS)
def test_a_drill_within_its_limits_passes(runbook):
    assert drill_numbers.broken(drill(runbook)) == []
    assert drill_numbers.held([drill(runbook)])


@pytest.mark.parametrize(
    ("runbook", "changed", "expected"),
    [
        ("dr_failover", {"rto_seconds": 30.0}, "RTO"),
        ("dr_failover", {"rpo_seconds": 2.0}, "RPO"),
        ("dr_failover", {"loss_window_seconds": 2.0}, "RPO"),
        ("dr_failover", {"rto_seconds": None}, "RTO, in seconds: not measured"),
        (
            "dr_failover",
            {"verdict": "failed", "reasons": ["the runbook failed in the task: Wait"]},
            "failed in the task: Wait",
        ),
        ("dr_failback", {"lost_acked_writes": 1}, "lost: 1, limit 0"),
        ("dr_failback", {"lost_acked_after_fault": 2}, "lost: 2, limit 0"),
        ("dr_failback", {"lost_acked_after_fault": None}, "lost: not measured"),
        ("dr_failback", {"refused_seconds": 10.0}, "refused"),
        ("dr_failback", {"verdict": "interrupted"}, "interrupted"),
    ],
)
def test_a_failed_unmeasured_or_slow_drill_fails_the_series(runbook, changed, expected):
    bad = drill(runbook, **changed)
    assert any(expected in reason for reason in drill_numbers.broken(bad)), drill_numbers.broken(bad)
    assert not drill_numbers.held([drill(), bad, drill()])


@pytest.mark.parametrize(
    ("runbook", "changed"),
    [
        ("dr_failover", {"rto_seconds": 29.9, "rpo_seconds": 1.9, "lost_acked_writes": 7, "refused_seconds": 29.9}),
        ("dr_failback", {"refused_seconds": 9.9, "rto_seconds": 99.0}),
    ],
)
def test_values_without_a_limit_do_not_fail_a_drill(runbook, changed):
    assert drill_numbers.broken(drill(runbook, **changed)) == []


def test_an_empty_series_does_not_pass():
    assert not drill_numbers.held([])
    assert "-" in drill_numbers.text([])


def test_the_table_shows_the_median_and_the_worst_value():
    many = [drill(rto_seconds=seconds) for seconds in (9.0, 30.0, 10.0, 12.0)] + [
        drill(rto_seconds=None),
        drill("dr_failback"),
    ]
    rows = {what: (mid, worst, limit) for what, mid, worst, limit in drill_numbers.table(many)}
    assert rows["dr_failover: RTO, in seconds"] == (11.0, 30.0, 30.0)
    assert rows["dr_failover: Switch, Ansible's own seconds"] == (2.0, 2.0, None)
    assert rows["dr_failback: acknowledged writes lost"] == (0.0, 0.0, 0.0)
    text = drill_numbers.text(many)
    assert any(
        line.split() == ["dr_failover:", "RTO,", "in", "seconds", "11.0", "30.0", "30"] for line in text.splitlines()
    ), text


def test_the_summary_line_has_every_result_and_ansibles_overhead():
    line = drill_numbers.line(drill(lost_acked_writes=3, lost_acked_after_fault=1))
    assert line == (
        "dr_failover: RTO 12, RPO 0.2, lost 4, refused 3; Ansible overhead 3.5 s; phases (total/overhead): "
        "Open 7.0/1.5, Switch 4.0/2.0"
    )


def test_the_json_output_matches_the_text(tmp_path, capsys):
    place = tmp_path / "drills.json"
    bad = drill("dr_failback", refused_seconds=11.0)
    drills._end([drill(), bad], argparse.Namespace(keys=5, writes_per_second=200, json=place))
    output = json.loads(place.read_text())
    assert (output["held"], output["keys"], output["writes_per_second"]) == (False, 5, 200)
    assert [bool(one["broken"]) for one in output["drills"]] == [False, True]
    assert re.search("x-dr_failback: .*: 11, limit 10", capsys.readouterr().out)


@pytest.mark.parametrize(
    "bad", [{}, {"runbook": "dr_failover"}, record(runbook="dr_follow"), {**record(), "phases": None}]
)
def test_an_invalid_or_unrelated_record_is_refused(bad):
    with pytest.raises(ValueError, match="not the record"):
        drill_numbers.read(bad, "x")


@pytest.mark.parametrize(
    "given",
    [["--count", "0"], ["--count", "ten"], ["--count", "1001"], ["--keys", "-1"], ["--keys", "1e6"], ["--keys", "٣"],
     ["--writes-per-second", "1"], ["--json", "/nowhere/x"], ["--json", "/"], ["more"]],
)  # fmt: skip
def test_invalid_options_are_a_usage_error(given):
    done = subprocess.run([ROOT / "bin" / "drills", *given], capture_output=True, text=True)
    assert done.returncode == 2 and "usage: bin/drills" in done.stderr and done.stdout == ""


@pytest.fixture
def lab(monkeypatch):
    """A fake healthy lab. Returns the health of each region, which tests may change."""
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(machine, "docker_is_running", lambda: True)
    monkeypatch.setattr(hosts, "owner", lambda: str(ROOT))
    found = [hosts.Host("a1", "192.0.2.1", "a", "east", True), hosts.Host("d1", "192.0.2.4", "d", "west", True)]
    monkeypatch.setattr(hosts, "read_inventory", lambda: hosts.Lab("192.0.2.0/24", "admin", found, "east"))
    monkeypatch.setattr(lab_drill, "READY_SECONDS", 0)
    health = {"east": "ready", "west": "standby"}
    monkeypatch.setattr(smoke_test, "health", lambda edge, _mode, _client=None: health[edge.region])
    return health


@pytest.mark.parametrize(("home", "standby"), [("east", "west"), ("west", "east")])
def test_lab_drill_starts_from_the_active_region(lab, home, standby):
    lab |= {home: "ready", standby: "standby"}
    assert lab_drill.regions()[1:] == (home, standby)


@pytest.mark.parametrize(
    ("stopped", "west", "fix"),
    [
        ("a1", {}, "bin/lab repairs"),
        ("d1", {}, "bin/lab create"),
        ("", {"state": "fenced"}, "run dr_follow -e to=west"),
    ],
)
def test_lab_drill_refuses_an_unhealthy_lab(lab, monkeypatch, stopped, west, fix):
    nodes = {"east": REPLICA | {"role": "primary", "link": "-"}, "west": REPLICA | west}
    monkeypatch.setattr(hosts, "running", lambda name: name != stopped)
    monkeypatch.setattr(lab_drill, "node_status", lambda _, region: dict.fromkeys("abc", nodes[region]))
    monkeypatch.setattr(lab_drill, "Report", None)  # fail if the drill starts
    with pytest.raises(Problem) as refused:
        lab_drill.main()
    assert fix in refused.value.fix


@pytest.mark.long
def test_lab_drill_runs_both_runbooks_and_fails_without_measurements(lab, ssh, monkeypatch, tmp_path, capsys):
    """Runs the real runbooks, with stubs for their roles and for the lab."""
    stage, environment = Stage(tmp_path / "stage"), playbook.playbook_environment()
    inventory = stage._inventory(tmp_path, ())
    reachable = inventory.read_text().replace("ansible_port: 1\n", f"ansible_port: {ssh}\n")
    inventory.write_text(reachable.replace("  vars:\n", "  vars:\n    evidence_drills_allowed: true\n"))
    monkeypatch.setattr(paths, "INVENTORY", inventory)
    monkeypatch.setattr(playbook, "playbook_environment", lambda: environment | stage.env)
    monkeypatch.setattr(progress.Report.__init__, "__defaults__", (tmp_path,))
    monkeypatch.setattr(hosts, "running", lambda _: True)
    monkeypatch.setattr(lab_drill, "EVIDENCE", tmp_path / "evidence")
    monkeypatch.setattr(lab_drill, "power_on", lambda *_: None)
    monkeypatch.setattr(lab_drill, "in_sync", lambda *_: True)
    monkeypatch.setattr(
        lab_drill, "serving", lambda _: "west" if len(list(tmp_path.glob("evidence/*/record.json"))) == 1 else "east"
    )
    assert lab_drill.main() == 1
    output = capsys.readouterr().out
    reports = sorted(map(str, tmp_path.glob("evidence/*/report.html")))
    assert len(reports) == 2 and re.findall(r"^Report: +(.*)", output, re.M) == reports, output
    assert output.count("5 Switch") == 2 and "TASK [" not in output, output


@pytest.mark.parametrize(
    ("place", "name", "value", "expected"),
    [
        (os, "geteuid", 1000, "needs root"),
        (machine, "docker_is_running", False, "no lab on this machine"),
        (hosts, "owner", "", "no lab on this machine"),
        (hosts, "owner", "/home/someone", "from /home/someone"),
    ],
)
def test_drills_need_root_and_this_checkouts_lab(lab, monkeypatch, capsys, place, name, value, expected):
    monkeypatch.setattr(place, name, lambda: value)
    assert drills.main([], "") == 1
    out = capsys.readouterr().out
    assert expected in out and "Fix:" in out


def test_drills_must_start_in_the_initial_region(lab, capsys):
    lab |= {"east": "fenced", "west": "ready"}
    assert drills.main([], "") == 1
    assert "dr_failback -e to=east" in capsys.readouterr().out


@pytest.mark.parametrize("east", ["no answer", "starting", "unconfirmed"])
def test_a_region_without_a_ready_edge_is_not_active(lab, capsys, east):
    lab |= {"east": east, "west": "no answer"}
    assert drills.main([], "") == 1
    assert "by no region" in capsys.readouterr().out


def test_a_failed_health_check_is_retried(lab, monkeypatch):
    monkeypatch.setattr(lab_drill, "READY_SECONDS", 20)
    responses = iter(["no answer", "ready"])
    monkeypatch.setattr(
        smoke_test, "health", lambda edge, _mode, _client=None: next(responses) if edge.region == "east" else "standby"
    )
    lab_drill.expect(hosts.read_inventory(), "east", lab_drill.Run(Path("x"), record("dr_failback")))


@pytest.mark.parametrize(
    "problem", [Problem("the disk is full", "make room"), OSError("no route"), subprocess.TimeoutExpired("ssh", 60)]
)
def test_an_error_is_reported_and_fails_the_series(lab, monkeypatch, capsys, tmp_path, problem):
    def stop(*_):
        raise problem

    monkeypatch.setattr(drills, "_load", stop)
    monkeypatch.setattr(paths, "LOGS", tmp_path)
    monkeypatch.setattr(progress.Report.__init__, "__defaults__", (tmp_path,))
    assert drills.main(["--json", str(tmp_path / "said.json")], "") == 1
    out = capsys.readouterr().out
    assert f"Cause: {problem}" in out and "Fix:" in out
    assert json.loads((tmp_path / "said.json").read_text())["held"] is False


def test_an_unwritable_json_file_is_reported_without_a_traceback(lab, monkeypatch, capsys, tmp_path):
    monkeypatch.setattr(drills, "_load", lambda *_: "none")
    monkeypatch.setattr(drills, "_round", lambda *given: given[-1].append(drill()))
    monkeypatch.setattr(progress.Report.__init__, "__defaults__", (tmp_path,))
    assert drills.main(["--count", "1"], "") == 0
    assert drills.main(["--count", "1", "--json", "/dev/full"], "") == 1
    out = capsys.readouterr().out
    assert (
        "Cause: /dev/full cannot be written: No space left on device" in out and "dr_failover: RTO, in seconds" in out
    )


def test_ctrl_c_waits_for_the_runbooks_cleanup(tmp_path):
    """Signals the whole process group, as a terminal does."""
    runbook = (
        "import atexit, time; atexit.register(lambda: (time.sleep(1), open('ended', 'w'))); open('begun', 'w'); "
        "time.sleep(60)"
    )
    command = (
        "import pathlib, sys, holdfast_cli.progress as p; p.Report('x', 1, pathlib.Path()).stream(sys.argv[1:], print)"
    )
    process = subprocess.Popen(
        [sys.executable, "-c", command, sys.executable, "-c", runbook],
        env=os.environ | {"PYTHONPATH": str(ROOT / "cli")},
        cwd=tmp_path,
        start_new_session=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a shell's background jobs ignore SIGINT
        stderr=subprocess.PIPE,
        text=True,
    )
    wait_for("the runbook begins", (tmp_path / "begun").exists)
    os.killpg(process.pid, signal.SIGINT)
    output = process.communicate(timeout=60)[1]
    assert "KeyboardInterrupt" in output and (tmp_path / "ended").exists(), output


@pytest.mark.parametrize(
    ("runbook", "region", "health", "active", "ending"),
    [
        ("dr_failover", "west", {"east": "ready"}, "east", "-e accept_unfenced=east"),
        ("dr_failover", "east", {"east": "standby", "west": "no answer"}, "no region", "-e accept_unfenced=west"),
        ("dr_failback", "east", {"east": "ready", "west": "ready"}, "east and west", "-e reason=lab-repair"),
    ],
)
def test_the_wrong_active_region_after_a_drill_stops_the_series(lab, runbook, region, health, active, ending):
    lab |= health
    with pytest.raises(Problem, match=f"by {active};") as problem:
        lab_drill.expect(hosts.read_inventory(), region, lab_drill.Run(Path("x"), record(runbook)))
    assert f"run {runbook} -e to={region}" in problem.value.fix and problem.value.fix.endswith(ending)


@pytest.mark.parametrize(("runbook", "suggested"), [("dr_failover", []), ("dr_failback", ["dr_failback -e to=west"])])
def test_a_refused_drill_suggests_no_real_failover(lab, runbook, suggested):
    refused = record(runbook, verdict="failed", rto_seconds=None, phases=[{"number": 1}], arguments={"to": "west"})
    refused |= {"drill": True, "fault": None, "ended": "2026-03-01T10:00:00Z"}
    with pytest.raises(Problem) as problem:
        lab_drill.expect(hosts.read_inventory(), "west", lab_drill.Run(Path("x"), refused))
    assert re.findall(r"dr_\w+ -e to=\w+", problem.value.fix) == suggested


REPLICA = {"role": "replica", "state": "member", "link": "up", "keys": 5, "lag_seconds": 0.4}


@pytest.mark.parametrize(
    ("role", "node", "expected"),
    [
        ("replica", REPLICA, True),
        ("replica", {**REPLICA, "lag_seconds": 2.5}, False),
        ("replica", {**REPLICA, "lag_seconds": None}, False),
        ("replica", {name: value for name, value in REPLICA.items() if name != "lag_seconds"}, False),
        ("replica", {**REPLICA, "link": "-"}, False),
        ("replica", {**REPLICA, "keys": 4}, False),
        ("primary", {**REPLICA, "role": "primary", "link": "-", "lag_seconds": None}, True),
        ("primary", {**REPLICA, "role": "primary", "link": "up"}, False),
    ],
)
def test_in_sync_checks_the_link_the_lag_and_the_key_count(lab, monkeypatch, role, node, expected):
    monkeypatch.setattr(lab_drill, "node_status", lambda *_: {f"db_g{number}": node for number in (1, 2, 3)})
    assert lab_drill.in_sync(hosts.read_inventory(), "east", role, 5) is expected


EVALUATION = regions.EVALUATION + " against the targets"
STALL = [EVALUATION, regions.STALLED + " for 3 s"]


@pytest.mark.parametrize(
    ("attempts", "passes"),
    [
        ([[]], True),
        ([STALL, []], True),
        ([STALL, STALL, STALL], False),
        ([[EVALUATION]], False),
        ([["RTO: 99 s", *STALL]], False),
        ([STALL, ["the runbook failed in the task: Wait", *STALL]], False),
    ],
)
def test_measured_drill_retries_a_stalled_drill_and_fails_without_a_measurement(attempts, passes):
    remaining, undone = list(attempts), []

    def drill():
        reasons = remaining.pop(0)
        record = {
            "verdict": "failed" if reasons else "passed",
            "reasons": reasons,
            "rto_seconds": None if reasons else 9.0,
        }
        return subprocess.CompletedProcess([], 2 if reasons else 0, ""), record

    with contextlib.nullcontext() if passes else pytest.raises(AssertionError):
        regions.measured_drill(drill, lambda: undone.append(True))
    assert not remaining and len(undone) == len(attempts) - 1


@pytest.mark.parametrize(("window", "retried"), [(0.2, True), (6, False)])
def test_a_stalled_failover_is_not_retried_if_it_lost_too_much(window, retried):
    assert regions.only_stalled({"reasons": STALL, "min_loss_window_seconds": window}) is retried
