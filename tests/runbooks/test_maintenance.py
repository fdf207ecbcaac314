"""Maintenance runbooks check what remains first.

The check is real, as are both regions and the witness; the other roles are stubs.
"""

import json
import shlex
import shutil

import pytest

from tests.support import ROOT, plans
from tests.support.containers import CLUSTER_LOGIN, redis_cli
from tests.support.programs import write_program
from tests.support.runbook_stage import Stage
from tests.support.service.cluster import program
from tests.support.service.two_regions import NAMES
from tests.support.service.witnessed import running
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

NODES = {"a1": ["db_g1"], "b1": ["db_g2"], "c1": ["db_g3"], "d1": list(NAMES), "o1": []}
REGIONS = plans.layout(west=["a1", "b1", "c1"], east=["d1"] * 3)
LAYOUT = {
    "upkeep_regions": REGIONS,
    "upkeep_nodes": f"{{{{ {NODES}[inventory_hostname] }}}}",
    "upkeep_urls": [],
    "upkeep_witness_host": "o1",
    "witness_wanted": True,
}
UPDATE_STANDBY = {"upkeep_update_plan": plans.update("d1")}


@pytest.fixture
def world(tmp_path):
    yield from running(tmp_path)


@pytest.fixture
def stage(tmp_path, world):
    made = Stage(tmp_path / "stage")
    real, role = ROOT / "roles/upkeep", made.place / "roles/upkeep"
    for folder in ("defaults", "vars", "library", "meta"):
        shutil.copytree(real / folder, role / folder, ignore=shutil.ignore_patterns("argument_specs.yml"))
    shutil.copy(real / "tasks/remaining.yml", role / "tasks")
    path = f'  environment: {{PATH: "{tmp_path}/{{{{ item }}}}:/usr/bin"}}\n'
    (role / "tasks/probe.yml").write_text((real / "tasks/probe.yml").read_text() + path)
    for host, region in (("a1", world.west), ("b1", world.west), ("d1", world.east)):
        (tmp_path / host).mkdir()
        settings = [f"{name}={value}" for name, value in region.env("cp").items()]
        write_program(
            tmp_path / host / "holdfast", f'#!/bin/sh\nexec env {shlex.join([*settings, *program(None)])} "$@"\n'
        )
        node = region.nodes[NODES[host][0]]
        Stub(tmp_path / host / "docker", {"exec db_g? redis-cli *": redis_cli(node.port, *CLUSTER_LOGIN)})
    world.arm()
    return made


def called(run, entry):
    return [host for _, name, host in run.called if name == entry]


def replace_standby(stage, lives):
    plan = plans.replacement("d1", lives, REGIONS)
    return stage.run("replace_host", host="d1", confirm="d1", upkeep_replace_plan=plan, **LAYOUT)


def test_the_standby_is_not_drained_if_the_witness_fails_after_preflight(stage, world):
    fault = {"name": "Lose the witness", "ansible.builtin.shell": f"kill -KILL {world.witness.process.pid}"}
    (stage.place / "roles/upkeep/tasks/begin.yml").write_text(json.dumps([fault]))
    run = stage.run("update_hosts", **UPDATE_STANDBY, **LAYOUT)
    assert world.witness.process.poll() is not None, run.output
    assert run.code != 0 and not called(run, "upkeep/drain"), run.output
    assert "while d1 is down" in run.output and "holdfast region auto off" in run.output


@pytest.mark.long
def test_without_the_witness_a_running_standby_is_drained_only_after_disarming(stage, world):
    world.witness.kill()
    run = replace_standby(stage, lives=True)
    assert run.code != 0 and not called(run, "upkeep/drain"), run.output
    assert replace_standby(stage, lives=False).code == 0, "a lost host can always be replaced"
    run = stage.run("update_hosts", **UPDATE_STANDBY, **LAYOUT)
    assert run.code != 0 and not called(run, "upkeep/begin"), run.output

    suggested = run.output.partition("`sudo holdfast region auto ")[2].partition("`")[0]
    assert world.auto(*suggested.split())[0] == 0
    run = replace_standby(stage, lives=True)
    assert run.code == 0 and called(run, "upkeep/drain") == ["d1"], run.output


@pytest.mark.long
def test_without_the_standby_the_witness_is_not_restarted(stage, world):
    assert stage.run("rotate_secrets", rotation_selected_kinds=["redis"], **LAYOUT).code == 0
    world.east.kill_nodes()
    run = stage.run("rotate_secrets", rotation_selected_kinds=["redis"], **LAYOUT)
    assert run.code != 0 and not called(run, "rotation/advance") and "holdfast region auto off" in run.output, (
        run.output
    )
    assert stage.run("rotate_secrets", rotation_selected_kinds=["tokens"], **LAYOUT).code == 0


@pytest.mark.long
def test_a_departing_zone_is_drained_only_if_another_edge_serves(stage, world):
    after = plans.layout(west=["a1", "b1", None, "a1"], east=["d1", "d1", None, "d1"])
    change = plans.membership(REGIONS, after)
    run = stage.run("change_zones", confirm="west", membership_change=change, **LAYOUT)
    assert run.code != 0 and not called(run, "membership/begin") and "c1/edge" in run.output, run.output

    apps = [world.west.run("serve", mode) for mode in ("cp", "ap")]
    wait_for("both serve", lambda: all(app.ready() for app in apps))
    edge = {
        "upkeep_urls": f"{{{{ {[f'http://127.0.0.1:{app.port}' for app in apps]} if upkeep_nodes else [] }}}}",
        "upkeep_zone": "shared",
    }
    run = stage.run("change_zones", confirm="west", membership_change=change, **LAYOUT | edge)
    assert run.code == 0, run.output
