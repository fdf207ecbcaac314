"""Drill metrics on the scraped hosts: the newest result from any control machine wins, and updates are atomic."""

import json
import os
import signal
import subprocess
import time

import pytest
from holdfast_ops.runbook import drill_evidence

from tests.support import ROOT
from tests.support.role_modules import load_file
from tests.support.runs import Runs

MODULE = ROOT / "roles/evidence/library/drill_metrics.py"
METRICS = load_file("roles/evidence/library/drill_metrics.py")
NOW = 2_000_000_000.0
SHORT = {"at": "last_run_timestamp_seconds", "ok": "last_run_success", "success": "last_success_timestamp_seconds"}
SHORT |= {"rto": "rto_seconds", "rpo": "rpo_seconds", "window": "loss_window_seconds"}


def text(**of):
    """Fake the output of `holdfast evidence metrics`.

    Each argument is runbook=dict(at=..., ok=..., success=..., rto=..., rpo=...).
    """
    lines = []
    for short, name in SHORT.items():
        lines += [f"# HELP holdfast_drill_{name} words", f"# TYPE holdfast_drill_{name} gauge"]
        lines += [
            f'holdfast_drill_{name}{{runbook="{runbook}"}} {values[short]}'
            for runbook, values in of.items()
            if short in values
        ]
    return "\n".join([*lines, "holdfast_drill_broken_records 0"]) + "\n"


def parse_metrics(merged):
    """Parse a metrics file into {runbook: {short name: value}}."""
    found = {}
    for line in merged.splitlines():
        if match := METRICS.SERIES.fullmatch(line):
            short = next(short for short, name in SHORT.items() if match[1] == f"holdfast_drill_{name}")
            found.setdefault(match[2], {})[short] = float(match[3])
    return found


OLD = {"at": 100, "ok": 1, "success": 100, "rto": 12.5, "rpo": 0.2}
NEW = {"at": 200, "ok": 1, "success": 200, "rto": 9, "rpo": 0.1, "window": 6}
FAILED = {"at": 300, "ok": 0}


@pytest.mark.parametrize(
    ("existing", "published", "expected"),
    [
        ({}, {"a": OLD}, {"a": OLD}),
        ({"a": OLD}, {"a": NEW}, {"a": NEW}),
        ({"a": NEW}, {"a": OLD}, {"a": NEW}),
        ({"a": OLD}, {"a": FAILED}, {"a": OLD | FAILED}),
        ({"a": FAILED}, {"a": OLD}, {"a": OLD | FAILED}),
        ({"a": OLD}, {"b": NEW}, {"a": OLD, "b": NEW}),
        ({"a": OLD}, {"a": {**OLD, "rto": 13}}, {"a": {**OLD, "rto": 13}}),  # the same run, re-evaluated
        # written by a clock that was ahead
        ({"a": NEW | {"at": NOW + 7200, "success": NOW + 7200}}, {"a": OLD}, {"a": OLD}),
        ({"a": OLD}, {"a": NEW | {"at": NOW + 7200, "success": NOW + 7200}}, {"a": OLD}),
    ],
)
def test_each_runbook_keeps_its_newest_drill_and_its_newest_success(existing, published, expected):
    merged = METRICS.merge(METRICS.merge("", text(**existing), NOW + 9999) if existing else "", text(**published), NOW)
    assert parse_metrics(merged) == expected


def test_invalid_lines_in_the_existing_file_are_dropped():
    damaged = 'rubbish\nholdfast_drill_rto_seconds{runbook="a"}\nholdfast_drill_rto_seconds{runbook="a"} NaN\n\x00'
    assert parse_metrics(METRICS.merge(damaged, text(a=OLD), NOW)) == {"a": OLD}


def test_each_metric_has_one_header_followed_by_its_series(tmp_path):
    merged = METRICS.merge(text(a=OLD, b=FAILED), text(a=NEW), NOW)
    heads = [line.split()[2] for line in merged.splitlines() if line.startswith("# TYPE")]
    assert sorted(heads) == sorted({f"holdfast_drill_{name}" for name in SHORT.values()})
    last = ""
    for line in merged.splitlines():
        name = line.split()[2] if line.startswith("#") else line.split("{")[0]
        assert line.startswith("# HELP") or name == last
        last = name


def start_module(directory, published):
    shared = (
        f"import ansible.module_utils as utils; utils.__path__.append({str(ROOT / 'roles/_common/module_utils')!r})"
    )
    run = f"{shared}; import runpy; runpy.run_path({str(MODULE)!r}, run_name='__main__')"
    process = subprocess.Popen(
        [ROOT / ".venv/bin/python", "-c", run], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    process.stdin.write(json.dumps({"ANSIBLE_MODULE_ARGS": {"directory": str(directory), "text": published}}))
    process.stdin.close()
    return process


def test_concurrent_updates_are_atomic_and_none_is_lost(tmp_path):
    """Each update is a separate process, as under Ansible."""
    started = [start_module(tmp_path / "made", text(**{f"r{number}": OLD})) for number in range(6)]
    path, seen = tmp_path / "made" / METRICS.FILE, 0
    while any(process.poll() is None for process in started):
        if path.exists():
            seen += 1
            assert path.read_text().endswith("\n") and "# TYPE holdfast_drill_rto_seconds" in path.read_text()
    assert seen and all(json.loads(process.stdout.read())["changed"] for process in started)
    assert parse_metrics(path.read_text()) == {f"r{number}": OLD for number in range(6)}
    assert [one.name for one in path.parent.iterdir()] == [METRICS.FILE] and path.stat().st_mode & 0o777 == 0o644


def test_a_failed_write_keeps_the_previous_file(tmp_path, monkeypatch):
    METRICS.land(tmp_path, text(a=OLD))
    before = (tmp_path / METRICS.FILE).read_text()

    def full(_number):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match="No space left"):
        METRICS.land(tmp_path, text(a=NEW))
    assert (tmp_path / METRICS.FILE).read_text() == before and len(list(tmp_path.iterdir())) == 1
    monkeypatch.undo()
    for nothing in (
        "",
        "holdfast: error\n",
        text(a=NEW).replace("# TYPE holdfast_drill_last_run_timestamp_seconds ", "# "),
    ):
        output = json.loads(start_module(tmp_path, nothing).stdout.read())
        assert "holdfast_drill_last_run_timestamp_seconds" in output["msg"] and output["failed"]
    assert (tmp_path / METRICS.FILE).read_text() == before
    (tmp_path / "a file").write_text("")
    process = start_module(tmp_path / "a file", text(a=NEW))
    assert "cannot be written" in json.loads(process.stdout.read())["msg"]


def drill_arguments(runs, hosts):
    """Arguments for a drill that publishes its metrics to these hosts."""
    where = json.dumps({"evidence_metrics_hosts": hosts, "evidence_metrics_directory": f"{runs.place}/scraped"})
    return ["-e", "drill=true", "-e", "drills=true", "-e", where]


def test_a_drill_publishes_its_metrics(tmp_path):
    runs = Runs(tmp_path)
    code, output = runs.run(*drill_arguments(runs, ["one"]), confirm="")
    assert code == 0 and "drill metrics" not in output, output
    found = parse_metrics((runs.place / "scraped" / METRICS.FILE).read_text())
    assert found["move"]["ok"] == 0, "a drill without a probe must not count as passed"
    assert abs(found["move"]["at"] - time.time()) < 120
    runs.run("-e", json.dumps({"evidence_metrics_hosts": ["two"], "evidence_metrics_directory": f"{runs.place}/real"}))
    assert not (runs.place / "real").exists(), "only drills publish metrics"


def test_an_unreachable_metrics_host_only_causes_a_warning(tmp_path):
    runs = Runs(tmp_path)
    code, output = runs.run(*drill_arguments(runs, ["one", "dead"]), confirm="")
    assert code == 0 and "drill metrics on dead." in " ".join(output.split()), output
    assert (runs.place / "scraped" / METRICS.FILE).exists(), "the reachable host must still get the metrics"


def stub_holdfast(tmp_path, script):
    """Make the callback plugin run `script` instead of the real `holdfast`."""
    (tmp_path / "holdfast").mkdir()
    (tmp_path / "holdfast/__init__.py").write_text("")
    (tmp_path / "holdfast/__main__.py").write_text(f"import sys, time\n{script}\n")
    drill_evidence.SOURCE = tmp_path


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("sys.exit('the records are unreadable')", "holdfast evidence metrics: the records are unreadable"),
        ("time.sleep(60)", "timed out after 0.5 seconds"),
    ],
)
def test_a_failure_to_generate_metrics_warns_and_publishes_nothing(tmp_path, monkeypatch, script, expected):
    monkeypatch.setattr(drill_evidence, "SOURCE", drill_evidence.SOURCE)
    monkeypatch.setattr(drill_evidence, "COMMAND_SECONDS", 0.5 if "sleep" in script else 60)
    stub_holdfast(tmp_path, script)
    warned, published = [], []
    drill_evidence.publish_metrics(tmp_path, ["one"], lambda text: published.append(text) or [], warned.append)
    drill_evidence.write_reports(tmp_path, warned.append)
    assert expected in warned[0] and "metrics on one" in warned[1] and published == []
    assert [warning.split(":")[0] for warning in warned[2:]] == ["holdfast evidence report", "holdfast evidence index"]


@pytest.mark.long
def test_an_interrupted_drill_stops_its_probe_and_publishes_a_failure(tmp_path):
    runs = Runs(tmp_path)
    file, before = runs.place / "scraped" / METRICS.FILE, time.time() - 5
    METRICS.land(file.parent, text(move={"at": before, "ok": 1, "success": before, "rto": 3, "rpo": 0}))
    process = runs.start(*drill_arguments(runs, ["one"]), "-e", "ticks=900", confirm="")
    runs.until_it_waits(process)
    client = subprocess.Popen(["sleep", "900"], start_new_session=True)
    [run] = [
        path.parent
        for path in runs.place.glob("evidence/*/record.json")
        if json.loads(path.read_text())["ended"] is None
    ]
    (run / "probe.pid").write_text(f"{client.pid}\n")
    process.send_signal(signal.SIGINT)
    output, _ = process.communicate(timeout=100)
    assert process.returncode != 0 and "without -e drill=true" in output, output
    try:
        assert client.wait(timeout=1) == -signal.SIGTERM, "the drill's probe must be stopped"
    finally:
        client.kill()
    found = parse_metrics(file.read_text())["move"]
    assert found["ok"] == 0 and found["at"] > before == found["success"] and (run / "report.html").exists(), output
