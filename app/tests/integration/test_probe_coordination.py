"""The probe's lock and counter clients on the real service, and how their results affect a drill's verdict."""

from __future__ import annotations

from pathlib import Path

import pytest

from holdfast.evidence import drill, evaluation, measure

from app.tests.integration.probe_command import lines, report, start, target, token
from tests.support.service import drill_files
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for


def probed(cluster: Cluster, place: Path, data_format: str, meanwhile=lambda _: None) -> dict | None:
    app, out = cluster.run("serve", "cp", DATA_FORMAT=data_format), place / "probe.jsonl"
    process = start(out, *target("a", "cp", app), *token(place), "--lock-and-counter")
    wait_for("writes", lambda: out.exists() and out.read_text().count('"write"') > 3)
    meanwhile(out)
    process.terminate()
    assert process.wait(60) == 0
    return report(out)["lock_and_counter"]


@pytest.mark.long
def test_the_probe_skips_the_lock_and_counter_on_data_format_1(shared: Cluster, tmp_path: Path) -> None:
    assert probed(shared, tmp_path, "1") is None


@pytest.mark.long
def test_the_probe_reports_lost_increments_when_its_counter_is_deleted(shared: Cluster, tmp_path: Path) -> None:
    def wipe(out: Path) -> None:
        def increments() -> list[int]:
            return [r["seen"] for r in lines(out) if r["type"] == "increment" and r["outcome"] == "ok"]

        wait_for("increments and a grant", lambda: len(increments()) > 1 and '"grant"' in out.read_text())
        assert report(out)["lock_and_counter"]["increments_lost"] == 0
        app = shared.apps[-1]
        assert app.delete(f"__drill:{lines(out)[0]['run']}:counter").status == 200
        wait_for("the counter restarts", lambda: increments().count(0) == 2)

    found = probed(shared, tmp_path, "2", wipe)
    assert found["increments_lost"] > 1
    assert found["violations"] > 0
    assert found["granted_twice"] == 0


def grant(epoch: int, number: int, at: float) -> dict:
    version = f"{epoch:08x}.{number:016x}"
    return {"type": "grant", "version": version, "m0": at, "m1": at + 0.1, "until": at + 1}


def increment(epoch: int, seen: int, at: float) -> dict:
    return grant(epoch, seen, at) | {"type": "increment", "seen": seen, "outcome": "ok"}


@pytest.mark.parametrize(
    ("more", "planned_passes", "unplanned_passes"),
    [
        pytest.param([grant(2, 1, 3), increment(2, 1, 3)], True, True, id="nothing lost"),
        pytest.param([grant(2, 1, 1.5)], False, True, id="granted again by the new region"),
        pytest.param([increment(2, 0, 3)], False, True, id="an increment was not replicated"),
        pytest.param([grant(1, 6, 1.5)], False, False, id="two holders in one region"),
        pytest.param([grant(1, 4, 3)], False, False, id="a smaller fencing token"),
        pytest.param([increment(1, 0, 1)], False, False, id="two increments of one value"),
    ],
)
def test_lock_and_counter_losses_are_tolerated_only_in_an_unplanned_failover(
    tmp_path: Path, more: list[dict], planned_passes: bool, unplanned_passes: bool
) -> None:
    log = drill_files.probe()
    log.records += [grant(1, 5, 1), increment(1, 0, 1), *more]
    log = drill_files.verified(drill_files.ended(log))
    planned = drill_files.record(runbook="dr_failback", fault={"kind": "none", "at": drill_files.at(10)})
    for record, passes in ((planned, planned_passes), (drill_files.record(), unplanned_passes)):
        run = drill.load(drill_files.write(tmp_path, record, log))
        verdict = evaluation.evaluate(run, measure.measure(tmp_path / drill.PROBE, run))
        assert (verdict.measured, verdict.verdict == "passed") == (True, passes), verdict.reasons
