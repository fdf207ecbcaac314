"""Promotion of a standby whose replicas lag unevenly: reads query all nodes until the region has settled."""

from __future__ import annotations

import signal
import subprocess
from pathlib import Path

from tests.support.service.cluster import loaded
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

HERE = Path(__file__).resolve().parent
CUT_OFF = (str(HERE / "interrupted_promotion.py"),)


def lag_behind(regions: Regions) -> None:
    """Lose west when its acknowledged write of "k" has reached only the replica of db_g3."""
    app = regions.west.run("serve", "cp")
    assert app.write("k", "old").status == 200
    assert app.write("gone", "soon").status == 200
    assert app.write("both", "same").status == 200
    wait_for("everywhere", lambda: all(_holds(regions, n, "both", "same") for n in NAMES))
    regions.in_step()
    for name in ("db_g1", "db_g2"):
        regions.cables[name].cut = True
    assert app.write("k", "new").status == 200
    assert app.delete("gone").status == 200
    wait_for("the replica of db_g3 has it", lambda: _holds(regions, "db_g3", "k", "new"))
    wait_for("and the delete", lambda: regions.east.nodes["db_g3"].client().hget("cp:gone", "k") == b"d")
    regions.west.kill_nodes()
    app.stop()


def _holds(regions: Regions, name: str, key: str, value: str) -> bool:
    return bool(regions.east.nodes[name].client().hget(f"cp:{key}", "v") == value.encode())


def test_a_write_that_reached_only_one_replica_is_readable_after_promotion(regions: Regions) -> None:
    lag_behind(regions)
    app = regions.east.run("serve", "cp")
    regions.fail_over()
    wait_for("serves", app.ready)
    regions.east.nodes["db_g3"].signal(signal.SIGSTOP)
    refused = app.read("k")
    assert (refused.status, refused.code) == (503, "no_quorum"), "the only node with the write is unreachable"
    assert "all nodes are required" in refused.json["error"]["message"]
    wait_for("a write needs a majority only", lambda: app.write("fresh", "1").status == 200)
    assert app.read("fresh").json["value"] == "1", "a key written after the promotion must be readable"
    regions.east.nodes["db_g3"].signal(signal.SIGCONT)
    wait_for("all nodes respond", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "new"
    assert app.read("gone").code == "not_found"
    assert app.write("k", "newer").json["version"].startswith("00000002.")
    assert regions.east.states() == ["promoted"] * 3
    regions.east.run("replicate", "ap")
    regions.east.await_settled()
    regions.east.nodes["db_g3"].signal(signal.SIGSTOP)
    wait_for("a majority is enough", lambda: app.read("both").status == 200)
    assert app.read("gone").code == "not_found", "settling must copy the delete to the other nodes"
    regions.east.nodes["db_g3"].signal(signal.SIGCONT)


def test_control_majority_reads_after_a_promotion_lose_an_acknowledged_write(regions: Regions) -> None:
    lag_behind(regions)
    app = regions.east.run("serve", "cp", launch=(str(HERE / "broken_region.py"),))
    regions.fail_over()
    wait_for("serves", app.ready)
    regions.east.nodes["db_g3"].signal(signal.SIGSTOP)
    wait_for("the two others answer", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "old"
    regions.east.nodes["db_g3"].signal(signal.SIGCONT)


def test_a_lost_node_can_be_excluded_from_the_promotion(regions: Regions) -> None:
    lag_behind(regions)
    app = regions.east.run("serve", "cp")
    regions.detach()
    regions.east.nodes["db_g1"].kill()
    code, result, stderr = regions.east.region("promote", "--epoch", "2")
    assert code == 6, result
    assert "--without db_g1" in stderr
    assert regions.east.guard("db_g2")["region"] == "west", "a refused promotion must change nothing"
    code, result, stderr = regions.east.region("promote", "--epoch", "2", "--without", "db_g1", "--without", "db_g2")
    assert code == 6, result
    code, result, stderr = regions.east.region("promote", "--epoch", "2", "--without", "db_g1")
    assert code == 0, stderr
    assert [regions.east.guard(n)["state"] for n in ("db_g2", "db_g3")] == ["member"] * 2
    wait_for("serves", app.ready)
    assert app.read("k").json["value"] == "new"
    regions.east.nodes["db_g1"].start()
    assert regions.east.guard("db_g1")["region"] == "west"
    wait_for("it does not count", lambda: app.read("k").status == 200)


def test_a_node_excluded_from_settling_must_be_wiped_to_rejoin(regions: Regions) -> None:
    lag_behind(regions)
    app = regions.east.run("serve", "cp")
    regions.fail_over()
    wait_for("serves", app.ready)
    regions.east.nodes["db_g3"].kill()
    wait_for("refused", lambda: app.read("k").code == "no_quorum")
    code, result, stderr = regions.east.region("settle")
    assert (code, result["code"]) == (3, "unreachable"), stderr
    code, result, stderr = regions.east.region("settle", "--without", "db_g3")
    assert (code, result["settled"]) == (0, ["db_g1", "db_g2"]), stderr
    wait_for("reads again", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "old", "excluding db_g3 must discard the write that only it had"
    regions.east.nodes["db_g3"].start()
    regions.east.run("replicate", "ap")
    code, result, stderr = regions.east.region("settle")
    assert (code, result["code"]) == (3, "must_empty"), stderr
    assert app.read("k").json["value"] == "old"
    assert regions.east.guard("db_g3")["state"] == "promoted"


def test_a_node_excluded_after_being_marked_must_be_wiped_to_rejoin(regions: Regions) -> None:
    lag_behind(regions)
    east = regions.east
    regions.detach()
    victim = east.nodes["db_g3"].process
    assert victim is not None
    code, result, stderr = east.region("promote", "--epoch", "2", launch=CUT_OFF, VICTIM=str(victim.pid))
    assert (code, result["nodes"]) == (3, dict.fromkeys(NAMES, "recovering")), stderr
    assert "--without db_g3" in stderr
    assert "nothing was changed" not in stderr
    victim.wait()
    code, _result, stderr = east.region("promote", "--epoch", "2", "--without", "db_g3")
    assert code == 0, stderr
    app = east.run("serve", "cp")
    assert wait_for("serves", lambda: app.read("k").json.get("value")) == "old", "db_g3's write must be discarded"
    east.nodes["db_g3"].start()
    repair = [loaded(), "-m", "holdfast", "repair", "db_g3"]
    done = subprocess.run(repair, env=east.env("cp"), capture_output=True, text=True, timeout=60)
    assert (done.returncode, "must_empty" in done.stdout) == (7, True), done.stdout
    assert app.read("k").json["value"] == "old"
    east.nodes["db_g3"].client().flushall()
    assert east.bootstrap()[0] == 0
    done = subprocess.run(repair, env=east.env("cp"), capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout
    assert east.states() == ["member"] * 3
    assert app.read("k").json["value"] == "old"
