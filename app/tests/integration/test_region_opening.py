"""`holdfast region open` on real nodes. test_region_compare_epochs.py covers opening after a split brain."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from app.tests.integration.comparing import compare, cut, write
from tests.support.service.cluster import App, Cluster, program
from tests.support.service.two_regions import NAMES, Region, Regions
from tests.support.waiting import wait_for

CUT_OFF = (str(Path(__file__).resolve().parent / "interrupted_opening.py"),)


def opened(region: Region, *more: str) -> dict[str, object]:
    code, result, stderr = region.region("open", "--confirm", region.name, *more)
    assert code == 0, (result, stderr)
    return result


def start_both_modes(region: Region) -> tuple[App, App]:
    region.run("replicate", "ap")
    return region.run("serve", "cp"), region.run("serve", "ap")


def wait_until_ready(*apps: App) -> None:
    for app in apps:
        wait_for("serves", app.ready)


def power_back(region: Region) -> None:
    for node in region.nodes.values():
        node.start(wait=False)
    for node in region.nodes.values():
        node.wait()


def test_after_a_total_power_cut_one_region_is_opened_and_the_other_lists_its_unreplicated_writes(
    regions: Regions, tmp_path: Path
) -> None:
    """The standby takes over and then loses power too, so the restarted west cannot learn of the failover."""
    west, east = regions.west, regions.east
    old = start_both_modes(west)
    for app in old:
        wait_until_ready(app)
        write(app, "k", value="first")
    wait_for("heartbeats", lambda: all(n.client().exists("holdfast:heartbeat") for n in west.nodes.values()))
    cut(regions)
    for app in old:
        write(app, "never arrived", value="acknowledged by west")
    regions.cut_regions()
    west.kill_nodes()
    regions.fail_over(2)
    new = start_both_modes(east)
    wait_until_ready(*new)
    for app in new:
        write(app, "k", "east only", value="acknowledged by east")
    east.await_settled()
    east.kill_nodes()

    power_back(west)
    wait_for("waits", lambda: old[0].request("GET", "/health", token=None).json.get("reason") == "unconfirmed")
    guards = [west.guard(n) for n in NAMES]
    code, result, stderr = west.region("open")
    assert (code, result["why"], result["unseen"], result["lost_seconds"]) == (0, "unconfirmed", list(NAMES), None), (
        stderr
    )
    assert [west.guard(n) for n in NAMES] == guards, "a dry run changes nothing"
    assert "unknown whether the other region was active" in result["lines"][-1]
    opened(west)
    wait_until_ready(*old)
    for app in old:
        write(app, "k", "west only", value="acknowledged by west")

    regions.cut_regions(False)
    power_back(east)
    wait_for("east sees that it is over", lambda: east.states() == ["fenced"] * 3)
    for app in old:
        for key in ("k", "never arrived"):  # poll, because in AP mode another node may have taken the write
            wait_for(key, lambda a=app, k=key: a.read(k).json.get("value") == "acknowledged by west")
    west.await_settled()
    code, result, lines = compare(east, tmp_path / "lost.jsonl")
    assert (code, result["complete"]) == (4, True), result
    found = {(line["face"], line["key"]): line["class"] for line in lines}
    assert found == {
        (mode, key): kind for mode in ("cp", "ap") for key, kind in (("k", "conflict"), ("east only", "safe"))
    }


def test_open_rolls_back_an_abandoned_switchover_and_resumes_after_a_kill(regions: Regions) -> None:
    west, east = regions.west, regions.east
    app = west.run("serve", "cp")
    west.run("replicate", "ap")
    write(app, "k", value="v")
    assert west.region("fence", "--epoch", "2", "--reason", "planned", "--copies", "10")[0] == 0
    regions.detach()
    code, result, stderr = east.region("open", "--confirm", "east")
    assert (code, "dr_failover.yml -e to=east" in stderr) == (6, True), "replicas must be promoted, not opened"
    code, result, stderr = west.region("open")
    assert (code, result["why"], result["lost_seconds"], result["epoch"]) == (0, "fenced", 0, 3), stderr
    assert "(planned)" in str(result["lines"])
    cut_off = west.region("open", "--confirm", "west", launch=CUT_OFF, MOVES="4")
    assert cut_off[0] < 0
    assert sorted(west.states()) == ["fenced", "fenced", "member"]
    assert opened(west, "--epoch", "9")["epoch"] == 3, "the retry must reuse the first attempt's epoch"
    assert west.states() == ["member"] * 3
    wait_for("serves", lambda: app.read("k").status == 200)
    guards = [west.guard(n) for n in NAMES]
    for code, confirmed in ((6, ()), (0, ("--confirm", "west"))):
        found = west.region("open", *confirmed)
        assert (found[0], "already active" in found[2]) == (code, True)
    assert [west.guard(n) for n in NAMES] == guards


def test_open_works_without_a_second_region(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    assert app.write("k", "v").status == 200

    def region(*arguments: str) -> tuple[int, str]:
        command = [*program(None), "region", *arguments]
        done = subprocess.run(command, env=cluster.env("cp"), capture_output=True, text=True, timeout=60)
        return done.returncode, json.loads(done.stdout)["result"]

    assert region("fence", "--epoch", "2", "--reason", "by hand") == (0, "ok")
    wait_for("closed", lambda: app.read("k").code == "fenced")
    name = cluster.env("cp")["REGION"]
    assert region("open", "--confirm", name) == (0, "ok")
    wait_for("serves", lambda: app.read("k").status == 200)
