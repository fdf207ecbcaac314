"""Settling, in which newly promoted nodes sync their data with each other.

CP data syncs under load, AP data merges, and a killed run can be repeated.
"""

from __future__ import annotations

import signal
import subprocess
import sys
import time

import pytest

from app.tests.integration.repairs import load
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for


def registers(regions: Regions, name: str, pattern: str = "cp:*") -> dict[bytes, dict[bytes, bytes]]:
    client = regions.east.nodes[name].client()
    return {key: client.hgetall(key) for key in client.scan_iter(pattern, count=1000)}


def uneven(regions: Regions, count: int) -> None:
    """Give each west node, and so each replica, a different third of the registers."""
    for number, name in enumerate(NAMES):
        pipe = regions.west.nodes[name].client().pipeline(transaction=False)
        for i in range(number, count, 3):
            pipe.hset(f"cp:old{i}", mapping={"t": f"00000001.{1:016x}.{i:028x}", "k": "v", "v": f"value {i}"})
        pipe.execute()
    regions.in_step()


def test_settling_under_load_syncs_all_keys_and_fails_no_request(regions: Regions) -> None:
    count = 3000
    uneven(regions, count)
    regions.west.kill_nodes()
    # A generous timeout for a busy machine, because reads need all nodes until they have settled.
    app = regions.east.run("serve", "cp", NETWORK_TIMEOUT_SEC="5")
    pulls = regions.east.run("replicate", "ap")
    regions.fail_over()
    wait_for("serves", app.ready)
    with load(app) as seen:
        regions.east.await_settled()
        wait_for("enough writes", lambda: len(seen["codes"]) > 50)
    assert set(seen["codes"]) == {"success"}, "no request may fail during settling"
    held = [{k: v for k, v in registers(regions, n).items() if k.startswith(b"cp:old")} for n in NAMES]
    assert len(held[0]) == count
    assert held[0] == held[1] == held[2]
    assert any(e["event"] == "SETTLE_PROGRESS" for e in pulls.entries())
    assert {regions.east.guard(n)["membership_epoch"] for n in NAMES} == {"2"}
    regions.east.nodes["db_g1"].signal(signal.SIGSTOP)
    try:
        for key, value in seen["acknowledged"].items():
            assert app.read(key).json["value"] == str(value)
    finally:
        regions.east.nodes["db_g1"].signal(signal.SIGCONT)


@pytest.mark.long
def test_format_2_data_is_promoted_and_settled(regions: Regions) -> None:
    west, east, binary = regions.west, regions.east, bytes(range(256))
    indexers = [west.run("replicate", "ap", name, DATA_FORMAT="2") for name in NAMES]
    old = west.run("serve", "cp", DATA_FORMAT="2")
    marks = [node.client() for node in west.nodes.values()]
    wait_for("indexed", lambda: all(client.hget("holdfast:cp", "index") == b"complete" for client in marks))
    first = old.kv("PUT", "lock", b"first", headers={"If-None-Match": "*"}).headers["ETag"]
    assert old.kv("PUT", "ended", b"older").status == 200
    wait_for("every node has both", lambda: all(client.exists("cp:lock", "cp:ended") == 2 for client in marks))
    regions.in_step()
    for name in NAMES[:2]:  # only db_g3's replica gets what follows
        regions.cables[name].cut = True
    lock = old.kv("PUT", "lock", binary, "?ttl=3600", headers={"If-Match": first}).json
    new = old.kv("PUT", "new", binary).json
    assert old.kv("PUT", "ended", b"x", "?ttl=0.001").status == 200
    promise = f"00000001.{time.time_ns() // 1_000_000 + 60_000:016x}.{0:028x}"
    last = east.nodes["db_g3"].client()
    wait_for("it has arrived", lambda: last.hget("cp:ended", "v") != b"older")
    marks[2].hset("cp:promised", "p", promise)
    wait_for("the promise has arrived", lambda: last.exists("cp:promised"))
    for process in (*indexers, old):
        process.stop()
    west.kill_nodes()
    regions.fail_over()
    app = east.run("serve", "cp", DATA_FORMAT="2", NETWORK_TIMEOUT_SEC="5")
    wait_for("serves", app.ready)

    assert east.states() == ["promoted"] * 3
    assert app.kv("PUT", "lock", b"stale", headers={"If-Match": first}).status == 412
    assert app.kv("GET", "ended").status == 404
    assert east.region("settle")[0] == 0
    for name in NAMES:
        assert registers(regions, name)[b"cp:promised"] == {b"p": promise.encode()}
    east.nodes["db_g3"].kill()
    items = [{field: written[field] for field in ("key", "version", "expires")} for written in (lock, new)]
    assert app.request("GET", "/v1/kv").json["items"] == items, "the index must have been replicated from west"
    assert app.kv("GET", "new").body == binary
    renewed = app.kv("PUT", "lock", b"again", headers={"If-Match": f'"{lock["version"]}"'})
    assert renewed.status == 200


def test_a_killed_settle_is_completed_by_the_next_run(regions: Regions) -> None:
    uneven(regions, 6000)
    regions.west.kill_nodes()
    regions.fail_over()
    arguments = [sys.executable, "-m", "holdfast", "region", "settle"]
    first = subprocess.Popen(
        arguments, env=regions.east.env("cp"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    wait_for("settling is in progress", lambda: regions.east.nodes["db_g1"].client().dbsize() > 2300, pause=0.002)
    first.kill()
    first.wait()
    assert regions.east.states() == ["promoted"] * 3
    code, result, stderr = regions.east.region("settle")
    assert (code, result["settled"]) == (0, list(NAMES)), stderr
    assert registers(regions, "db_g1") == registers(regions, "db_g2") == registers(regions, "db_g3")
    # Simulate a kill in the last step, before db_g3 became a member.
    regions.east.nodes["db_g3"].client().hset("holdfast:guard", "state", "promoted")
    code, result, stderr = regions.east.region("settle")
    assert (code, result["settled"]) == (0, ["db_g3"]), stderr
    assert regions.east.region("settle")[1]["settled"] == []


def test_ap_replicas_with_different_lag_converge(regions: Regions) -> None:
    writers = {n: regions.west.run("serve", "ap", local=n) for n in NAMES}
    for name, app in writers.items():
        assert app.write(f"early-{name}", "1").status == 200
    pulls = [regions.west.run("replicate", "ap", local=n) for n in NAMES]
    wait_for("early ones are everywhere", lambda: all(len(registers(regions, n, "ap:early*")) == 3 for n in NAMES))
    for pull in pulls:
        pull.stop()
    regions.in_step()
    regions.cables["db_g1"].cut = True
    assert writers["db_g1"].write("late-db_g1", "lost, as its copy never had it").status == 200
    for name in ("db_g2", "db_g3"):
        assert writers[name].write(f"late-{name}", "1").status == 200
        wait_for("copied", lambda n=name: regions.east.nodes[n].client().exists(f"ap:late-{n}"))
    # Only one replica has seen a tombstone collection.
    for node in (regions.west.nodes["db_g3"],):
        floor = f"00000001.{1:012x}0001.db_g3"
        node.client().hset("holdfast:ap", mapping={"mark": "7", "done": "7", "floor": floor})
    wait_for("copied", lambda: regions.east.nodes["db_g3"].client().hget("holdfast:ap", "done") == b"7")
    regions.west.kill_nodes()
    for name in NAMES:  # one replicator per node, all in one zone
        regions.east.run("replicate", "ap", local=name, ZONE="standby")
    app = regions.east.run("serve", "ap")
    regions.fail_over()
    wait_for("serves", app.ready)
    assert app.write("fresh", "1").status == 200
    wanted = {b"ap:early-db_g1", b"ap:early-db_g2", b"ap:early-db_g3", b"ap:late-db_g2", b"ap:late-db_g3", b"ap:fresh"}
    wait_for("all have all", lambda: all(set(registers(regions, n, "ap:*")) == wanted for n in NAMES))
    assert (
        registers(regions, "db_g1", "ap:*")
        == registers(regions, "db_g2", "ap:*")
        == registers(regions, "db_g3", "ap:*")
    )
    regions.east.await_settled()
    assert app.write("after", "1").status == 200
    wait_for("replication continues", lambda: all(regions.east.nodes[n].client().exists("ap:after") for n in NAMES))
