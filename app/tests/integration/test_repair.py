"""`holdfast repair` on real nodes, under load, killed and started again."""

from __future__ import annotations

import signal
import subprocess
import threading
import time
from typing import Any

from app.tests.integration.repairs import ARGUMENTS, empty, fill, load, repair
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for


def guard(cluster: Cluster, name: str) -> dict[str, str]:
    return {k.decode(): v.decode() for k, v in cluster.nodes[name].client().hgetall("holdfast:guard").items()}


def registers(cluster: Cluster, name: str) -> dict[str, tuple[bytes, ...]]:
    client = cluster.nodes[name].client()
    return {key.decode(): tuple(client.hmget(key, "t", "k", "v")) for key in client.scan_iter("cp:*", count=1000)}


def test_a_blank_node_is_healed_under_load_and_votes_again(cluster: Cluster) -> None:
    # A generous timeout for a busy machine, because no write may fail.
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC="5")
    fill(cluster, 3000)
    app.write("gone", "x")
    app.delete("gone")
    empty(cluster, "db_g1")
    before = guard(cluster, "db_g2")
    with load(app) as seen:
        time.sleep(0.3)
        code, lines = repair(cluster, "--all")
        time.sleep(0.3)
    assert code == 0, lines
    assert [line["event"] for line in lines][-2:] == ["REPAIR_MEMBER", "REPAIR_FINISHED"]
    assert {line.get("source") for line in lines} >= {"db_g2", "db_g3"}
    assert set(seen["codes"]) == {"success"}, "no write may fail during the repair"
    after = guard(cluster, "db_g1")
    assert after["state"] == "member"
    assert int(after["membership_epoch"]) == int(before["membership_epoch"]) + 1
    assert after["membership_epoch"] == guard(cluster, "db_g2")["membership_epoch"]
    # The repaired node and either other node together must have every acknowledged write.
    held = registers(cluster, "db_g1")
    assert len([k for k in held if k.startswith("cp:old")]) == 3000
    for away in ("db_g2", "db_g3"):
        cluster.nodes[away].kill()
        wait_for("reads still work", lambda: app.read("old1").status == 200)
        for key, count in seen["acknowledged"].items():
            assert int(app.read(key).json["value"]) >= count
        assert app.read("gone").status == 404
        assert app.read("old2999").json["value"] == "value 2999"
        cluster.nodes[away].start()
        wait_for("its breaker is closed", lambda n=away: app.metric(f'circuit_breaker_state{{node="{n}"}}') == 0)
    code, lines = repair(cluster, "--all")
    assert (code, lines[0]["heal"], lines[-1]["healed"]) == (0, [], [])
    assert guard(cluster, "db_g1") == after, "a second repair must change nothing"


def test_a_killed_repair_succeeds_when_rerun(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    fill(cluster, 6000)
    empty(cluster, "db_g2")
    with load(app) as seen:
        for event in ("REPAIR_PLAN", "REPAIR_PROGRESS", "REPAIR_PROGRESS"):
            with subprocess.Popen([*ARGUMENTS, "--all"], env=cluster.env("cp"), stdout=subprocess.PIPE) as process:
                next((line for line in process.stdout if event.encode() in line), None)
                process.kill()
        code, lines = repair(cluster, "--all")
    assert code == 0, lines
    assert guard(cluster, "db_g2")["state"] == "member"
    assert len([k for k in registers(cluster, "db_g2") if k.startswith("cp:old")]) == 6000
    cluster.nodes["db_g3"].kill()
    wait_for("reads still work", lambda: app.read("old1").status == 200)
    assert all(int(app.read(k).json["value"]) >= n for k, n in seen["acknowledged"].items())


def test_repair_copies_large_values_in_small_batches_including_those_below_the_collection_floor(
    cluster: Cluster,
) -> None:
    values = {f"ü\\{i}": str(i) * (100_000 if i % 2 else i) for i in range(100)}
    for name in ("db_g2", "db_g3"):
        client = cluster.nodes[name].client()
        client.hset("holdfast:cp", "floor", f"00000001.{9:016x}.{0:028x}")
        for key, value in values.items():
            client.hset(f"cp:{key}", mapping={"t": f"00000001.{1:016x}.{0:028x}", "k": "v", "v": value})
            client.hset(f"ap:{key}", mapping={"ver": f"00000001.{1:016x}.db_g2", "k": "v", "v": value})
    empty(cluster, "db_g1")
    target = cluster.nodes["db_g1"].client()
    target.config_set("proto-max-bulk-len", "4mb")  # too small to copy a mode's 10 MB in one batch
    code, lines = repair(cluster, "db_g1")
    assert code == 0, lines
    for mode in ("cp", "ap"):
        assert {key: target.hget(f"{mode}:{key}", "v").decode() for key in values} == values


def test_repair_completes_an_interrupted_epoch_raise(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    empty(cluster, "db_g3")
    cluster.nodes["db_g1"].client().hset("holdfast:guard", "membership_epoch", 2)
    wait_for("two epochs", lambda: app.write("k", "1").code == "no_quorum")
    code, lines = repair(cluster, "--all")
    assert (code, lines[0]["interrupted_raise"]) == (0, True)
    assert len({guard(cluster, n)["membership_epoch"] for n in cluster.nodes}) == 1
    wait_for("serves", lambda: app.write("k", "2").status == 200)


def test_repair_survives_a_slow_source_and_a_restarted_source(cluster: Cluster) -> None:
    fill(cluster, 3000)
    empty(cluster, "db_g1")
    over = threading.Event()

    def lag() -> None:
        node = cluster.nodes["db_g2"]
        while not over.is_set():
            node.signal(signal.SIGSTOP)
            over.wait(0.1)
            node.signal(signal.SIGCONT)
            over.wait(0.02)

    slow = threading.Thread(target=lag)
    slow.start()
    try:
        process = subprocess.Popen([*ARGUMENTS, "--all"], env=cluster.env("cp"), stdout=subprocess.PIPE, text=True)
        assert process.stdout is not None
        while '"db_g3"' not in (line := process.stdout.readline()) or "PROGRESS" not in line:
            assert line, "the repair exited before it reached the second source"
        cluster.nodes["db_g3"].kill()
        cluster.nodes["db_g3"].start()
        process.communicate(timeout=60)
    finally:
        over.set()
        slow.join()
    assert process.returncode == 0
    assert len(registers(cluster, "db_g1")) == 3000


def test_repair_restores_ap_data_and_peers_follow_the_new_outbox(cluster: Cluster) -> None:
    serving = {n: cluster.run("serve", "ap", n) for n in ("db_g1", "db_g2")}
    replicators = [cluster.run("replicate", "ap", n) for n in cluster.nodes]
    for i in range(50):
        serving["db_g1"].write(f"a{i}", "from the node that is lost")
        serving["db_g2"].write(f"b{i}", "from another")
    wait_for("replicated", lambda: cluster.nodes["db_g3"].client().keys("ap:*").__len__() == 100)
    for process in replicators:
        process.stop()
    incarnation = guard(cluster, "db_g1")["incarnation"]
    empty(cluster, "db_g1")
    code, lines = repair(cluster, "db_g1")
    assert code == 0, lines
    assert [line["origin"] for line in lines if line["event"] == "REPAIR_AP_MERGED"] == ["db_g2", "db_g3"]
    assert len(cluster.nodes["db_g1"].client().keys("ap:*")) == 100
    assert guard(cluster, "db_g1")["incarnation"] != incarnation
    wait_for("serves", lambda: serving["db_g1"].read("a7").status == 200)
    cluster.run("replicate", "ap", "db_g3")
    serving["db_g1"].write("new", "after the repair")
    wait_for("a peer follows the new outbox", lambda: cluster.nodes["db_g3"].client().exists("ap:new"))


def test_repair_without_a_quorum_requires_confirmation(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "kept")
    wait_for("on all nodes", lambda: all(registers(cluster, n) for n in cluster.nodes))
    empty(cluster, "db_g1")
    empty(cluster, "db_g2")
    held = registers(cluster, "db_g3")
    code, lines = repair(cluster, "--all")
    assert (code, lines[-1]["code"]) == (6, "no_majority")
    code, lines = repair(cluster, "--all", "--confirm", "elsewhere")
    assert (code, registers(cluster, "db_g3")) == (6, held)
    assert guard(cluster, "db_g1") == {}
    code, lines = repair(cluster, "--all", "--confirm", "lab")
    assert code == 0, lines
    wait_for("serves", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "kept"
    assert app.write("k", "new").json["version"].startswith("00000002.")
    assert {guard(cluster, n)["region_epoch"] for n in cluster.nodes} == {"2"}


def test_repair_reports_and_keeps_old_values_that_may_have_been_deleted(cluster: Cluster) -> None:
    def old_disks(floor: str) -> dict[str, Any]:
        """Repair with two non-voting nodes, of which only one has a value. Return the REPAIR_IN_DOUBT event."""
        for name in ("db_g2", "db_g3"):
            client = cluster.nodes[name].client()
            client.hset("holdfast:guard", "state", "recovering")
            client.delete("cp:doubt")
        cluster.nodes["db_g1"].client().delete("cp:doubt")
        cluster.nodes["db_g3"].client().hset("cp:doubt", mapping={"t": version, "k": "v", "v": "perhaps the last"})
        if floor:
            cluster.nodes["db_g2"].client().hset("holdfast:cp", "floor", floor)
        code, lines = repair(cluster, "--all", "--confirm", "lab", AUDIT_PSEUDONYMISE="on" if hidden else "off")
        assert code == 0, lines
        assert all(registers(cluster, n)["cp:doubt"] for n in cluster.nodes), "the repair must keep the value"
        return next((x for x in lines if x["event"] == "REPAIR_IN_DOUBT"), {})

    app, hidden = cluster.run("serve", "cp"), False
    version = app.write("doubt", "x").json["version"]
    assert app.write("everywhere", "y").status == 200
    wait_for("on all nodes", lambda: all(len(registers(cluster, n)) == 2 for n in cluster.nodes))
    assert old_disks("") == {}, "no key is in doubt before the first tombstone collection"
    floor = version[:9] + "f" * 16 + version[25:]
    named = old_disks(floor)
    assert (named["count"], named["first"]) == (1, ["doubt"])
    hidden = True
    named = old_disks(floor)
    assert named["count"] == 1
    assert named["first"][0].startswith("p:")


def test_a_node_that_missed_a_repair_without_quorum_must_be_wiped(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "old")
    wait_for("on all nodes", lambda: all(registers(cluster, n) for n in cluster.nodes))
    cluster.nodes["db_g3"].kill()
    empty(cluster, "db_g1")
    code, lines = repair(cluster, "--all")
    assert (code, lines[0]["absent"]) == (6, ["db_g3"])
    code, lines = repair(cluster, "--all", "--confirm", "lab")
    assert (code, lines[-1]["empty_before_return"]) == (0, ["db_g3"])
    cluster.nodes["db_g3"].start()
    code, lines = repair(cluster, "--all")
    assert (code, lines[-1]["code"]) == (7, "must_empty")
    empty(cluster, "db_g3")
    assert repair(cluster, "--all")[0] == 0
    assert registers(cluster, "db_g3") == registers(cluster, "db_g1")


def test_a_voting_member_is_repaired_only_with_the_suspect_option(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "kept")
    wait_for("on all nodes", lambda: all(registers(cluster, n) for n in cluster.nodes))
    cluster.nodes["db_g2"].client().delete("cp:k")
    assert repair(cluster, "db_g2")[1][0]["heal"] == []
    assert registers(cluster, "db_g2") == {}
    code, lines = repair(cluster, "db_g2", "--suspect")
    assert (code, lines[0]["heal"]) == (0, ["db_g2"])
    assert registers(cluster, "db_g2") == registers(cluster, "db_g1")


def test_bad_arguments_and_unusable_nodes_have_distinct_exit_codes(cluster: Cluster) -> None:
    for arguments in ((), ("nowhere",), ("db_g1", "--all"), ("--all", "--suspect")):
        assert repair(cluster, *arguments)[0] == 2
    empty(cluster, "db_g1")
    cluster.nodes["db_g1"].client().set("stray", "data")
    assert repair(cluster, "db_g1")[0] == 4
    cluster.nodes["db_g1"].kill()
    assert repair(cluster, "db_g1")[0] == 3


def test_a_node_with_a_truncated_aof_does_not_start_until_fixed_and_can_then_be_repaired(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    for i in range(50):
        app.write(f"k{i}", "kept")
    wait_for("on all nodes", lambda: all(len(registers(cluster, n)) == 50 for n in cluster.nodes))
    node = cluster.nodes["db_g1"]
    node.kill()
    (aof,) = (node.directory / "data" / "appendonlydir").glob("*.incr.aof")
    manifest = next((node.directory / "data" / "appendonlydir").glob("*.manifest"))
    aof.write_bytes(aof.read_bytes()[:-700])
    node.start(wait=False)
    assert node.process is not None
    assert node.process.wait(timeout=60) != 0, "a node with a truncated AOF must not start"
    assert app.write("k0", "without it").status == 200
    subprocess.run(["redis-check-aof", "--fix", str(manifest)], input=b"y\n", check=True, capture_output=True)
    node.start()
    assert len(registers(cluster, "db_g1")) < 50
    code, lines = repair(cluster, "db_g1", "--suspect")
    assert (code, lines[0]["heal"]) == (0, ["db_g1"])
    cluster.nodes["db_g3"].kill()
    wait_for("reads still work", lambda: app.read("k49").status == 200)
    assert app.read("k0").json["value"] == "without it"
    assert len(registers(cluster, "db_g1")) == 50
