"""A run that is abandoned before its first change must not keep automatic failover paused."""

import json
import os
import signal
import time

import pytest
from holdfast.region.auto import read_lock

from tests.support.runs import RUNBOOK, Runs

PREFLIGHT = """- name: 2 Preflight
  hosts: one
  gather_facts: false
  tasks:
    - ansible.builtin.raw: kill -{{ sent }} {{ (lookup('env', 'HOLDFAST_RUN') | from_json).pid }}
"""
WITH_WITNESS = ("-e", "evidence_pause_seconds=300")


def run_until_preflight(runs, sent):
    (runs.place / "runbooks/move.yml").write_text(RUNBOOK.replace("- name: 3 Confirm", f"{PREFLIGHT}- name: 3 Confirm"))
    return runs.run("-e", f"sent={sent.value}", *WITH_WITNESS)


def pauses(lock, seconds_later):
    return bool(read_lock(json.dumps(lock), time.time() + seconds_later)[0])


def test_ctrl_c_in_preflight_releases_the_lock(tmp_path):
    runs = Runs(tmp_path)
    code, output = run_until_preflight(runs, signal.SIGINT)
    assert (code, runs.lock("one"), runs.lock("two"), runs.records()[0]["verdict"]) == (99, {}, {}, "interrupted"), (
        output
    )


def test_the_lock_of_a_run_that_is_killed_in_preflight_stops_pausing(tmp_path):
    runs = Runs(tmp_path)
    run_until_preflight(runs, signal.SIGKILL)
    assert pauses(runs.lock(), 0) and not pauses(runs.lock(), 300)


@pytest.mark.long
@pytest.mark.parametrize(("imported", "keeps_pausing"), [("preflight", False), ("zones", True)])
def test_of_the_imported_playbooks_only_preflight_counts_as_changing_nothing(tmp_path, imported, keeps_pausing):
    runs = Runs(tmp_path)
    (tmp_path / "playbooks").mkdir()
    (tmp_path / f"playbooks/{imported}.yml").write_text(PREFLIGHT.replace("2 Preflight", "Check"))
    step = f"- ansible.builtin.import_playbook: ../playbooks/{imported}.yml\n"
    (tmp_path / "runbooks/move.yml").write_text(RUNBOOK.replace("- name: 3 Confirm", f"{step}- name: 3 Confirm"))
    runs.run("-e", "sent=9", *WITH_WITNESS)
    assert pauses(runs.lock(), 0) and pauses(runs.lock(), 300) == keeps_pausing


@pytest.mark.long
def test_a_run_that_resumes_a_half_done_one_keeps_the_pause(tmp_path):
    runs = Runs(tmp_path)
    runs.hold(age=0)
    run_until_preflight(runs, signal.SIGINT)
    assert runs.lock()["run"] != "earlier" and pauses(runs.lock(), 900)


@pytest.mark.long
def test_the_pause_is_extended_on_every_host_before_the_first_change(tmp_path):
    """Only the host `one` takes part in Confirm, which renews the lock."""
    runs = Runs(tmp_path)
    process = runs.start("-e", "ticks=900", *WITH_WITNESS)
    runs.until_it_waits(process)
    locks = [runs.lock("one"), runs.lock("two")]
    (tmp_path / "go").touch()
    output, _ = process.communicate(timeout=120)
    assert process.returncode == 0 and all(pauses(lock, 900) for lock in locks), output


@pytest.mark.long
@pytest.mark.parametrize("host", ["one", "two"])
def test_a_run_stops_if_the_agents_took_over_while_it_waited(tmp_path, host):
    runs = Runs(tmp_path)
    (role := tmp_path / f"locks/{host}/redis/db_g1/role").parent.mkdir(parents=True)
    role.write_text("primary\n")
    os.utime(role, (time.time() + 900,) * 2)
    code, output = runs.run(*WITH_WITNESS)
    assert (code, runs.records()[0]["failed_hosts"], runs.lock(host)) == (2, [host], {}) and not (
        tmp_path / "waiting"
    ).exists(), output
