"""Role evidence and its callback plugin, tested with small runbooks: every run leaves a record, and the lock excludes
other runs.
"""

import json
import re
import signal
from pathlib import Path

import pytest

from tests.support.runs import OPERATOR, RUNBOOK, Runs


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    return Runs(tmp_path)


def test_a_run_that_passes_leaves_its_record_and_no_lock(runs):
    secrets = {
        "api_token": "hunter2",
        "note": {"deep_secret": "hunter2"},
        "prefix": "cart:",
        "key": "cart:17",
        "again": "cart:17",
    }
    # makes the wait the slowest task
    code, output = runs.run("-e", json.dumps({"zone": "a"} | secrets), "-e", "ticks=30")
    assert code == 0, output
    [record] = runs.records()
    assert f"{runs.place}/evidence/" in output and re.search("Verdict: +passed", output)
    assert (record["format"], record["runbook"], record["verdict"], record["drill"]) == (1, "move", "passed", False)
    assert (record["reason"], record["operator"], record["failed_task"]) == ("a try of the framework", OPERATOR, None)
    assert re.fullmatch(r"[0-9a-f]{40}(-dirty)?", record["git_commit"]) and record["inventory"].endswith("hosts.yml")
    assert record["arguments"]["zone"] == "a" and record["facts"]["serial"] == 7
    assert "hunter2" not in json.dumps(record)
    assert "cart:" not in json.dumps(record), "user keys must be redacted, even when repeated in another argument"
    assert record["fault"] == {"kind": "power", "at": "2026-11-28T00:00:00Z"} and record["rto_seconds"] == 3.5
    phases = [(phase["number"], phase["title"], phase["result"]) for phase in record["phases"]]
    assert phases == [
        (1, "Open", "ok"),
        (3, "Confirm", "ok"),
        (5, "Switch the region", "ok"),
        (6, "Verify", "ok"),
        (7, "Release", "skipped"),
        (8, "Close", "ok"),
    ]
    switch = record["phases"][2]
    assert (
        switch["slowest"][0]["task"] == "Wait for the switch"
        and 3 <= switch["slowest"][0]["seconds"] <= switch["seconds"]
    )
    assert 0 <= switch["ansible_seconds"] <= switch["seconds"] - 3 and switch["tasks"] == 3
    assert record["started"] <= switch["started"] < switch["ended"] <= record["ended"]
    assert not runs.lock("one") and not runs.lock("two")


def test_a_failed_run_records_the_task_and_releases_the_lock(runs):
    code, output = runs.run("-e", "broken=true")
    assert code == 2, output
    [record] = runs.records()
    assert (record["verdict"], record["failed_task"]) == ("failed", "Say that it failed")
    assert [phase["number"] for phase in record["phases"] if phase["result"] == "failed"] == [5]
    assert [phase["number"] for phase in record["phases"]] == [1, 3, 5]
    assert re.search("Verdict: +failed", output)
    assert not runs.lock("one") and not runs.lock("two"), output


def test_a_rescued_failure_does_not_fail_the_run(runs):
    code, output = runs.run("-e", "rescued=true")
    assert code == 0, output
    [record] = runs.records()
    assert record["verdict"] == "passed" and {phase["result"] for phase in record["phases"]} == {"ok", "skipped"}


def test_an_interrupted_run_leaves_record_and_lock_and_may_be_started_again(runs):
    process = runs.start("-e", "ticks=900")
    runs.until_it_waits(process)
    assert runs.records()[0]["verdict"] == "interrupted" and runs.records()[0]["ended"] is None
    process.send_signal(signal.SIGINT)
    output, _ = process.communicate(timeout=120)
    (runs.place / "waiting").unlink()
    assert process.returncode != 0 and " ".join(process.args[:2]) in output
    [record] = runs.records()
    assert record["verdict"] == "interrupted" and record["ended"] and record["phases"][-1]["number"] == 5
    assert runs.lock()["run"].endswith("-move")
    code, output = runs.run(runbook="other")
    assert code == 2 and f"take_over_lock={OPERATOR}" in output.replace("\\n", ""), output
    code, output = runs.run()  # an operator takes over their own dead run of the same runbook immediately
    assert code == 0, output
    assert runs.records()[-1]["facts"]["locks_taken_over"]["one"]["run"].endswith("-move") and not runs.lock()


def test_a_killed_run_is_recorded_as_interrupted(runs):
    process = runs.start("-e", "ticks=900")
    runs.until_it_waits(process)
    process.kill()
    process.wait(timeout=60)
    (runs.place / "go").touch()
    assert runs.records()[0]["verdict"] == "interrupted"


@pytest.mark.long
def test_a_concurrent_run_is_refused(runs):
    first = runs.start("-e", "ticks=900")
    runs.until_it_waits(first)
    for user in ("bert", "anna"):  # the first run is alive, so even the same operator is refused
        code, output = runs.run(user=user)
        assert code == 2 and f"take_over_lock={OPERATOR}" in output, output
    assert len(runs.records()) == 1 and not [host for host in ("one", "two") if runs.lock(host)["holder"] != OPERATOR]
    (runs.place / "go").touch()
    output, _ = first.communicate(timeout=120)
    assert first.returncode == 0, output
    assert runs.records()[0]["verdict"] == "passed" and not runs.lock()


def test_a_run_that_loses_its_lock_stops(runs):
    process = runs.start("-e", "ticks=900")
    runs.until_it_waits(process)
    runs.hold(age=0, holder="bert@elsewhere")
    (runs.place / "go").touch()
    output, _ = process.communicate(timeout=120)
    assert process.returncode == 2 and "it belongs to bert@elsewhere" in output, output
    assert runs.records()[0]["verdict"] == "failed" and runs.records()[0]["failed_task"].startswith("Renew the lock")
    assert runs.lock()["holder"] == "bert@elsewhere" and not runs.lock("two")


def test_unreachable_hosts_are_skipped_and_recorded(runs):
    code, output = runs.run("-e", "pattern=region")
    assert code == 4, output
    [record] = runs.records()
    assert record["verdict"] == "passed" and record["facts"]["unreachable_hosts"] == ["dead"]


def test_no_record_is_written_if_every_host_is_unreachable(runs):
    code, output = runs.run("-e", "pattern=dead")
    assert code == 4 and not runs.records() and "record.json" not in output, output


@pytest.mark.parametrize(
    ("arguments", "options", "refusal"),
    [
        (["--limit", "one"], {}, "--limit, --tags and --skip-tags"),
        (["--tags", "other"], {}, "--limit, --tags and --skip-tags"),
        (["--skip-tags", "other"], {}, "--limit, --tags and --skip-tags"),
        ([], {"reason": "x=y"}, "8 characters"),
        ([], {"reason": "reason=try"}, "8 characters"),
        (["-e", "drill=true"], {}, "drills_allowed"),
    ],
)
def test_invalid_options_are_refused_before_the_lock_and_the_record(runs, arguments, options, refusal):
    code, output = runs.run(*arguments, **options)
    assert code == 2 and refusal in output, output
    assert not runs.records() and not runs.lock()


@pytest.mark.long
@pytest.mark.parametrize("confirm", ["west", ""])
def test_a_wrong_or_missing_confirmation_stops_before_the_switch(runs, confirm):
    code, output = runs.run(confirm=confirm)
    assert code == 2 and "-e confirm=east" in output and "Switch" not in output, output
    [record] = runs.records()
    assert record["verdict"] == "failed" and [phase["number"] for phase in record["phases"]] == [1, 3]
    assert not runs.lock("one") and not runs.lock("two")


@pytest.mark.long
@pytest.mark.parametrize("drill", [False, True])
def test_a_typo_at_the_prompt_cancels_the_run(runs, drill):
    code, output = runs.at_a_terminal("eats", "-e", f"drill={drill} drills=true")
    assert code == 2 and "nothing is lost" in output and runs.records()[0]["verdict"] == "failed", output


@pytest.mark.long
def test_an_unattended_drill_needs_no_confirmation_and_fails_if_it_misses_its_targets(runs):
    code, output = runs.run("-e", "drill=true", "-e", "drills=true", confirm="")
    assert code == 0, output
    assert runs.records()[0]["drill"] is True and runs.records()[0]["targets"] == {
        "rto_seconds": 900,
        "rpo_seconds": 300,
    }
    code, output = runs.run("-e", "drill=true", "-e", "drills=true", "-e", "rto=901", confirm="")
    assert code == 2 and "missed its targets" in output, output
    assert runs.records()[1]["verdict"] == "failed" and not runs.lock()


def test_check_mode_writes_nothing(runs):
    code, output = runs.run("--check", confirm="")
    assert code == 0 and "no lock is taken" in output, output
    assert not (runs.place / "evidence").exists() and not runs.lock()
    runs.hold(age=0, holder="bert@elsewhere")
    code, output = runs.run("--check")
    assert code == 2 and "take_over_lock=bert@elsewhere" in output, output


def test_a_run_cannot_skip_the_open_phase(runs):
    code, output = runs.run("--start-at-task", "Wait for the switch")
    assert code == 1 and "Run it from the start" in output and "PLAY [" not in output, output
    (runs.place / "runbooks/move.yml").write_text(
        RUNBOOK.split("- name: 1 Open")[0] + RUNBOOK[RUNBOOK.index("- name: 3 Confirm") :]
    )
    code, output = runs.run()
    assert code == 2 and "the run was never opened" in output and not (runs.place / "waiting").exists(), output


def test_the_callback_is_inactive_outside_the_runbooks_directory(runs):
    (runs.place / "playbooks").mkdir()
    (runs.place / "playbooks/open.yml").write_text(RUNBOOK)
    code, output = runs.run(runbook="../playbooks/open")
    assert code == 2 and "holdfast_evidence is not enabled" in output and not runs.records(), output
