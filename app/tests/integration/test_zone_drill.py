"""The measurement and the verdict of a zone drill, on real processes."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from holdfast.cli import main
from holdfast.probe.records import encode, stamp

from app.tests.integration.live_drill import LiveDrill
from app.tests.integration.probe_command import lines, token
from tests.support.delay_proxy import Proxies
from tests.support.service import drill_files
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for

ROUND_TRIPS = {"ab": 0.04, "ac": 0.06, "bc": 0.08}
NODES = {"a": "db_g1", "b": "db_g2", "c": "db_g3"}
#: A delay long enough to act as a partition. The proxy's `cut` setting polls for each connection, which costs too much
#: CPU with the lost zone's many connections.
NEVER = 3600
Lines = list[dict[str, Any]]


def begin_fault(drill: LiveDrill) -> None:
    wait_for("the long lock", lambda: '"lock":"held' in drill.log.read_text(), pause=0.2)
    drill.wait_for_writes("a-cp-keepalive", 5)
    fault = {"kind": "partition", "at": stamp(time.time()), "zone": "a"}
    drill_files.write(drill.log.parent, drill_files.record(runbook="zone_drill", fault=fault, phases=[]))


def lose_zone_a(place: Path, clusters: dict[str, Cluster], modes: tuple[str, ...]) -> LiveDrill:
    """Run a drill that cuts off zone a, leaving b and c, the zones furthest apart.

    ``clusters`` maps each zone to the cluster whose nodes it uses.
    """
    proxies, targets, cut = Proxies(), [], []
    try:
        for zone, cluster in clusters.items():
            paths = {other: proxies.path(cluster.nodes[node].port) for other, node in NODES.items()}
            for other, path in paths.items():
                path.delay = ROUND_TRIPS.get("".join(sorted(zone + other)), 0) / 2
            cut += [path for other, path in paths.items() if (zone == "a") != (other == "a")]
            nodes = ",".join(f"{NODES[other]}=127.0.0.1:{path.port}" for other, path in paths.items())
            settings = {"NODES": nodes, "DATA_FORMAT": "2", "NETWORK_TIMEOUT_SEC": "2"}
            if "ap" in modes:
                cluster.run("replicate", "ap", NODES[zone], **settings)
            for mode in modes:
                app = cluster.run("serve", mode, NODES[zone], **settings)
                wait_for("ready", app.ready)
                if zone == "a":
                    cut.append(proxies.path(app.port))
                targets.append(f"--target={zone}/{mode}=http://127.0.0.1:{cut[-1].port if zone == 'a' else app.port}")
        drill = LiveDrill(place, *token(place))
        with drill.running(*targets, "--rate=5", "--read-rate=3", "--lock-and-counter", "--lost-zone=a"):
            begin_fault(drill)
            for path in cut:
                path.delay = NEVER if path.delay else 0
            if "ap" in modes:  # let zone a acknowledge AP writes that it cannot replicate
                drill.wait_for_writes("a-ap", 3)
            for path in cut:
                path.delay = NEVER
            drill.wait_for_writes("b-cp", 30)
        drill.read_back(wait=1)
        return drill
    finally:
        proxies.stop()


@pytest.fixture(scope="module")
def drilled(shared: Cluster, tmp_path_factory: pytest.TempPathFactory) -> LiveDrill:
    """A finished minimal drill: two CP instances run without network delay, and zone a's is stopped."""
    place = tmp_path_factory.mktemp("drill")
    apps = {zone: shared.run("serve", "cp", NODES[zone], DATA_FORMAT="2", NETWORK_TIMEOUT_SEC="3") for zone in "ac"}
    wait_for("ready", lambda: all(app.ready() for app in apps.values()))
    drill = LiveDrill(place, *token(place))
    targets = [f"--target={zone}=http://127.0.0.1:{app.port}" for zone, app in apps.items()]
    with drill.running(
        *targets, "--lock-and-counter", "--lost-zone=a", f"--fallback=cp=http://localhost:{apps['c'].port}"
    ):
        begin_fault(drill)
        apps["a"].stop()
        drill.wait_for_writes("c-cp", 40)
    drill.read_back(wait=0)
    return drill


def test_the_lost_zones_writes_are_read_back_through_the_others(drilled: LiveDrill) -> None:
    code, record = drilled.report()
    assert code == 0, record["reasons"]
    assert [target["zone"] for target in last(lines(drilled.log), type="verify")["targets"]] == ["c"]
    assert last(lines(drilled.log), type="final", writer="a-cp")["state"] == "present"


@pytest.mark.long
def test_a_drill_of_distant_zones_loses_no_cp_write_and_counts_lost_ap_writes(cluster: Cluster, tmp_path: Path) -> None:
    drilled = lose_zone_a(tmp_path, dict.fromkeys(NODES, cluster), ("cp", "ap"))
    code, record = drilled.report()
    assert code == 0, record["reasons"]
    measured = record["measurement"]
    assert measured["zone_loss"] == {"zone": "a", "failed_elsewhere": 0}
    assert measured["faces"]["cp"]["lost_acked_total"] == 0 < measured["faces"]["ap"]["lost_acked_total"]
    assert measured["faces"]["cp"]["clients"].keys() == {"a-cp-keepalive", "b-cp", "c-cp"}
    assert 5 <= record["rto_seconds"] < 10
    assert 'id="zone"' in drilled.log.with_name("report.html").read_text()


def last(log: Lines, **fields: str) -> dict[str, Any]:
    return next(line for line in reversed(log) if fields.items() <= line.items())


def lose_a_cp_write(log: Lines) -> None:
    last(log, type="final", writer="a-cp")["state"] = "lost"


def grant_the_held_lock_again(log: Lines) -> None:
    held = next(line for line in log if "lock" in line)
    log.append(held | {"m1": last(log, type="end")["m1"], "version": last(log, type="grant")["version"]})


def fail_a_read_elsewhere(log: Lines) -> None:
    last(log, op="read", zone="c")["outcome"] = "no_quorum"


def keep_the_zone_up(log: Lines) -> None:
    write = last(log, op="write", writer="a-cp")
    write |= {"outcome": "ok", "m1": write["m0"], "latency_ms": 1}
    log.append({"type": "final", "writer": "a-cp", "seq": write["seq"], "state": "present"})


def leave_the_zone_early(log: Lines) -> None:
    last(log[::-1], op="write", writer="a-cp-keepalive")["outcome"] = "no_quorum"


@pytest.mark.parametrize(
    ("damage", "expected"),
    [
        (lose_a_cp_write, 3),
        (grant_the_held_lock_again, 3),
        (fail_a_read_elsewhere, 3),
        (keep_the_zone_up, 4),
        (leave_the_zone_early, 4),
    ],
)
def test_control_one_bad_event_fails_the_drill(
    drilled: LiveDrill, tmp_path: Path, damage: Callable[[Lines], None], expected: int
) -> None:
    log, copy = lines(drilled.log), LiveDrill(tmp_path)
    damage(log)
    copy.log.write_text("".join(map(encode, log)))
    drill_files.write(tmp_path, json.loads(drilled.log.with_name("record.json").read_text()))
    code, record = copy.report()
    assert (code, record["verdict"], len(record["reasons"])) == (expected, "failed", 1), record["reasons"]


@pytest.mark.long
def test_control_a_zone_with_a_quorum_of_its_own_is_caught(shared: Cluster, cluster: Cluster, tmp_path: Path) -> None:
    drill = lose_zone_a(tmp_path, {"a": cluster, "b": shared, "c": shared}, ("cp",))
    code, record = drill.report()
    assert code == 3, record["reasons"]
    assert record["lost_acked_total"] > 0
    assert record["measurement"]["lock_and_counter"]["granted_twice"]
    assert sum("lock" in line for line in lines(drill.log)) == 2


@pytest.mark.parametrize("option", ["--lost-zone=a", "--lost-zone=b", "--fallback=cp=http://127.0.0.1:1"])
def test_the_probe_requires_targets_in_both_the_lost_zone_and_a_surviving_zone(tmp_path: Path, option: str) -> None:
    assert main(["probe", "run", "--target=a=http://127.0.0.1:1", "--duration=1", f"--out={tmp_path}/log", option]) == 2
