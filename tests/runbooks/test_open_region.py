"""runbooks/open_region.yml with the real role region, on Redis nodes in two regions. The other roles are stubs."""

import json
import shutil

import pytest
from holdfast_ops.region import plan

from tests.support import ROOT
from tests.support.containers import app_instance
from tests.support.role_modules import edited_tasks
from tests.support.runbook_stage import Stage
from tests.support.service.two_regions import NAMES
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

REAL = ("opening", "closed", "open", "fence")


@pytest.fixture
def stage(tmp_path, regions):
    made = Stage(tmp_path / "stage")
    role = made.place / "roles/region"
    shutil.copytree(ROOT / "roles/region/defaults", role / "defaults")
    for entry in REAL:  # each host's fake `docker` runs holdfast with its own region's settings
        shutil.copy(ROOT / f"roles/region/tasks/{entry}.yml", role / "tasks")
        with edited_tasks(role / f"tasks/{entry}.yml") as tasks:
            for task in tasks:
                if "holdfast_command" in task:
                    task["environment"] = {"PATH": f"{made.place}/{{{{ region }}}}:/usr/bin"}
    for here, other in ((regions.west, "east"), (regions.east, "west")):
        Stub(made.place / here.name / "docker", app_instance("app_cp_2", here.env("cp", PEER_REGION=other)))
    return made


def test_after_a_total_power_loss_a_region_opens_with_accept_unfenced(regions, stage, ssh):
    west, east = regions.west, regions.east
    east.kill_nodes()
    west.kill_nodes()
    for node in west.nodes.values():
        node.start()
    given = {"to": "west", "confirm": "west", "ansible_port": f"{{{{ 1 if inventory_hostname == 'b1' else {ssh} }}}}"}
    refused = stage.run("open_region", without=("accept_unfenced",), **given)
    assert refused.code == 2 and "db_g1, db_g2, db_g3 in east cannot be reached from west" in refused.output, (
        refused.output
    )
    assert "-e accept_unfenced=east" in refused.output and "Nothing was changed." in refused.output, refused.output
    assert {west.guard(node)["region_epoch"] for node in NAMES} == {"1"}

    app = west.run("serve", "cp")
    dry_run = stage.run(
        "open_region", "--check", without=("confirm",), to="west", accept_unfenced="east", ansible_port=ssh
    )
    assert dry_run.code == 0 and "db_g1 in west: member at region epoch 1, unconfirmed" in dry_run.output, (
        dry_run.output
    )
    assert app.write("k", "v").code == "fenced"
    done = stage.run("open_region", accept_unfenced="east", **given)
    assert done.code == 0 and "confirm that west" in done.output, done.output
    assert (
        "Activate west at region epoch 11" in done.output and "run dr_follow -i INVENTORY -e to=east" in done.output
    ), done.output
    wait_for("it serves", lambda: app.write("k", "v").status == 200)
    assert done.records[0]["facts"]["opening"]["why"] == "unconfirmed", json.dumps(done.records[0])


@pytest.mark.long
def test_an_active_region_behind_a_partition_is_not_fenced(regions, stage, ssh):
    """West was fenced, east took over, and the link between them is cut. Only east's hosts know that it is active."""
    assert regions.west.region("fence", "--epoch", "2", "--reason", "planned", "--copies", "10")[0] == 0
    regions.fail_over(2)
    regions.cut_regions()
    refused = stage.run("open_region", to="west", confirm="west", accept_unfenced="east", ansible_port=ssh)
    assert refused.code == 2 and "east is serving. Nothing was changed." in refused.output, refused.output
    assert regions.east.states() != ["fenced"] * 3 and regions.west.states() == ["fenced"] * 3

    assert regions.east.region("fence", "--epoch", "40", "--reason", "west shall serve after all")[0] == 0
    done = stage.run("open_region", to="west", confirm="west", accept_unfenced="east", ansible_port=ssh)
    assert done.code == 0, done.output
    assert {west["region_epoch"] for west in map(regions.west.guard, NAMES)} == {"50"}, (
        "west must skip past east's unknown epoch"
    )
    assert regions.west.states() == ["member"] * 3 and regions.east.guard("db_g1")["region_epoch"] == "50"
    regions.cut_regions(False)
    assert plan.region_serves(regions.west.region("status")[1], "east") == [], (
        "the preflight of dr_follow.yml must pass"
    )
    assert regions.east.region("compare", "--out", "-")[0] in (0, 4), "listing east's unreplicated writes must work"
