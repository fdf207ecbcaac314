"""`holdfast compare` on real nodes: each difference gets a cause and a fix, and healing loses or resurrects nothing."""

from __future__ import annotations

import json
import random
import subprocess
import time
from collections.abc import Callable
from typing import Any

import pytest

from holdfast import settings
from holdfast.ap.merging import Merger
from holdfast.compare.classify import Difference, Entry, KeyResult
from holdfast.compare.heal import Healer
from holdfast.cp.registers import Read

from app.tests.integration.ap_zones import ZONES
from app.tests.integration.guards import guard
from app.tests.integration.node_differences import HOUR_MS, classes, compare, put, run_compare, tag, values, version
from tests.support.service.cluster import COMMAND_TIMEOUT_SEC, App, Cluster, loaded
from tests.support.waiting import wait_for


def test_identical_nodes_print_one_line_and_recent_writes_are_not_differences(cluster: Cluster) -> None:
    put(cluster, ZONES, "cp:old", tag())
    put(cluster, ZONES, "ap:old", version("db_g1"))
    put(cluster, ZONES[:2], "cp:deleted", tag(), "", "d")
    put(cluster, ZONES[:1], "cp:young", tag(ms=2000))
    put(cluster, ZONES[:1], "ap:young", version("db_g1", ms=2000))
    assert run_compare(cluster) == (0, "4 keys are identical on the 3 nodes of lab.\n")
    code, text = run_compare(cluster, "--key", "young", "--mode", "cp")
    assert (code, "still replicating" in text) == (0, True), text


def test_differences_are_classified_and_heal_reports_those_it_cannot_fix(cluster: Cluster) -> None:
    replicating(cluster)
    put(cluster, ZONES, "cp:same", tag())
    put(cluster, ZONES[:2], "cp:missed", tag(1))
    put(cluster, ZONES, "cp:older", tag(ms=2 * HOUR_MS), "old")
    put(cluster, ZONES[1:], "cp:older", tag(2), "new")
    put(cluster, ZONES[1:2], "cp:minority", tag(3))
    put(cluster, ZONES, "cp:twins", twin := tag(4), "one")
    put(cluster, ZONES[:1], "cp:twins", twin, "other")
    put(cluster, ZONES, "ap:lost", at := version("db_g1"), "mine")
    cluster.nodes["db_g3"].client().delete("ap:lost")
    put(cluster, ZONES, "ap:twins", at, "one")
    put(cluster, ZONES[:1], "ap:twins", at, "other")
    put(cluster, ZONES[:1], "ap:future", version("db_g1", ms=-HOUR_MS))
    wanted = {
        "missed": "missed",
        "older": "missed",
        "minority": "minority",
        "twins": "two_contents",
        "lost": "missed",
        "future": "parked",
    }
    code, result = compare(cluster)
    assert (code, result["result"], result["differ"], classes(result)) == (4, "differ", 7, wanted), result
    fixes = {(one["class"], one["face"]): one["next"] for one in result["causes"]}
    assert fixes["parked", "ap"] == "holdfast parked restamp db_g1"
    assert fixes["missed", "cp"] == fixes["missed", "ap"] == fixes["minority", "cp"] == "holdfast compare --heal"
    assert "holdfast compare --heal" not in fixes["two_contents", "cp"]
    assert "other" not in json.dumps(result["first"]), "values are never shown"
    code, text = run_compare(cluster, AUDIT_PSEUDONYMISE="on")
    assert code == 4
    assert "minority" in text
    assert "cp older" not in text, "keys must be pseudonymised, as in the audit log"

    code, result = compare(cluster, "--heal")
    assert (code, result["healed"], result["problems"]) == (4, 5, {}), result
    assert classes(result) == {"twins": "two_contents", "future": "parked"}, "only unhealable keys may remain"
    assert result["differ"] == 2
    assert values(cluster, "cp:older") == [b"new"] * 3
    for key in ("cp:missed", "cp:minority", "ap:twins", "ap:lost"):
        assert len(set(values(cluster, key))) == 1, key
    assert values(cluster, "cp:twins") == [b"other", b"one", b"one"]


def test_a_stalled_replicator_is_reported_as_lag(cluster: Cluster) -> None:
    now = int(time.time() * 1000)
    for node in ZONES:
        inc = {o: guard(cluster, o).incarnation for o in ZONES if o != node}
        at = now - HOUR_MS if node == "db_g3" else now + 60_000
        peers = {o: f"{i} 0 {min(at, now)}" for o, i in inc.items()}
        cluster.nodes[node].client().hset("holdfast:peers", mapping=peers)
    put(cluster, ZONES[:2], "ap:late", version("db_g1", ms=HOUR_MS // 2))
    code, text = run_compare(cluster)
    assert code == 4
    assert "ap lag: not replicated to db_g3" in text, text
    assert "on 127.0.0.1: docker logs --tail 50 app_replicate" in text


def test_heal_never_spreads_a_possibly_deleted_key(cluster: Cluster) -> None:
    """After an undetected disk restore, a node has keys that the others deleted and collected."""
    app = cluster.run("serve", "cp")
    floor = tag(ms=HOUR_MS // 2)
    for node in cluster.nodes.values():
        node.client().hset("holdfast:cp", mapping={"floor": floor, "batch": "the last one"})
    put(cluster, ZONES[2:], "cp:deleted", tag())
    put(cluster, ZONES[2:], "ap:deleted", version("db_g1"))
    for node in ZONES[:2]:
        cluster.nodes[node].client().hset("holdfast:ap", mapping={"mark": 7, "done": 7, "floor": version("db_g1", 1)})
    put(cluster, ZONES[1:], "cp:alive", tag(1))
    code, result = compare(cluster, "--heal")
    assert (code, result.get("healed"), result["differ"]) == (4, 1, 2), result
    assert {one["class"] for one in result["first"]} == {"in_doubt"}
    assert {one["next"] for one in result["causes"] if one["face"] == "ap"} == {"holdfast repair db_g3 --suspect"}
    assert values(cluster, "cp:deleted") == values(cluster, "ap:deleted") == [None, None, b"x"]
    assert values(cluster, "cp:alive") == [b"x"] * 3, "a key held by a majority was not deleted, so it is healed"
    assert app.read("alive").json["value"] == "x"


def test_a_down_node_is_reported_and_the_others_are_compared_and_healed(cluster: Cluster) -> None:
    put(cluster, ZONES[:1], "cp:one", tag())
    cluster.nodes["db_g3"].kill()
    code, result = compare(cluster, "--heal")
    assert (code, result["result"], list(result["unread"]), result["healed"]) == (3, "incomplete", ["db_g3"], 1), result
    code, text = run_compare(cluster)
    assert code == 3
    assert "1 key is identical on the 2 nodes of lab that were read.\nNot read: db_g3: it is unreachable" in text


def test_compare_key_shows_each_nodes_version_and_requires_a_mode(cluster: Cluster) -> None:
    put(cluster, ZONES[:2], "cp:cart/17", at := tag())
    code, text = run_compare(cluster, "--key", "cart/17", "--face", "cp")
    assert code == 4
    assert "The CP key cart/17 is inconsistent." in text
    assert f"version {at}" in text
    assert "  db_g3  nothing\n" in text
    code, text = run_compare(cluster, "--key", "cart/17")
    assert (code, "--key and --mode" in text) == (2, True)
    assert run_compare(cluster, "--key", "cart/17", "--mode", "cp", "--heal")[0] == 0
    assert run_compare(cluster, "--key", "cart/17", "--face", "cp")[1].startswith("The CP key cart/17 is consistent.")


def served(cluster: Cluster) -> dict[str, App]:
    """Start an instance for each mode, and replicators with fast tombstone collection and no anti-entropy."""
    apps = {mode: cluster.run("serve", mode, NETWORK_TIMEOUT_SEC="5") for mode in ("cp", "ap")}
    replicating(cluster, TOMBSTONE_GRACE_SEC="0.5")
    return apps


def replicating(cluster: Cluster, **extra: str) -> None:
    for zone in ZONES:
        cluster.run("replicate", "ap", zone, DIVERGENCE_CHECK_SEC="3600", **extra)
    wait_for("caught up", lambda: all(caught_up(cluster, zone) for zone in ZONES))


def caught_up(cluster: Cluster, zone: str) -> bool:
    peers = cluster.nodes[zone].client().hgetall("holdfast:peers")
    return len(peers) == 2 and all(not text.endswith(b"-") for text in peers.values())


@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_a_healer_paused_between_read_and_write_resurrects_nothing(
    cluster: Cluster, mode: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """During the pause, the key is deleted and its tombstone is collected on all nodes."""
    app = served(cluster)[mode]
    key = f"{mode}:gone"
    at = tag() if mode == "cp" else version("db_g1")
    put(cluster, ZONES[:2], key, at)
    held = {z: Entry(at, "", "v") if z != "db_g3" else Entry() for z in ZONES}
    found = KeyResult(key.encode(), held, Difference("missed", ZONES[:2], ZONES[2:], ZONES[2:]))
    paused: list[str] = []

    def pause() -> None:
        if not paused:
            paused.append(key)
            assert app.delete("gone").status == 200
            wait_for("collected", lambda: not any(n.client().exists(key) for n in cluster.nodes.values()))

    def then(do: Callable[..., Any]) -> Callable[..., Any]:
        def late(*given: Any, **named: Any) -> Any:
            done = do(*given, **named)
            pause()
            return done

        return late

    monkeypatch.setattr(Read, "_begin_store", then(Read._begin_store))
    monkeypatch.setattr(Merger, "read_entries", then(Merger.read_entries))
    with Healer(settings.load(cluster.env("cp", NETWORK_TIMEOUT_SEC="20"))) as healer:
        healer.heal([found])
    assert paused, "the healer never reached the pause between its read and its write"
    assert values(cluster, key) == [None] * 3
    assert app.read("gone").status == 404


KEYS = 240


@pytest.mark.parametrize("keys", [KEYS, pytest.param(10 * KEYS, marks=pytest.mark.long)])
def test_healing_is_safe_with_concurrent_clients_collection_and_another_healer(cluster: Cluster, keys: int) -> None:
    """Each key is missing on one node. During the heal, clients overwrite some keys, delete some and skip the rest."""
    apps = served(cluster)
    for place, node in enumerate(ZONES):
        with cluster.nodes[node].client().pipeline(transaction=False) as pipe:
            for i in range(keys):
                if i % 3 != place:
                    pipe.hset(f"cp:k{i}", mapping={"t": tag(i), "k": "v", "v": "old"})
                    pipe.hset(f"ap:k{i}", mapping={"ver": version("db_g1", i), "k": "v", "v": "old"})
            pipe.execute()
    env = cluster.env("cp", NETWORK_TIMEOUT_SEC=COMMAND_TIMEOUT_SEC)
    command = [loaded(), "-m", "holdfast", "compare", "--heal", "--json"]
    healers = [subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True) for _ in range(2)]
    touched: dict[str, str | None] = {}
    for i in random.Random(7).sample(range(keys), keys):
        if i // 3 % 3 == 2:
            continue
        touched[f"k{i}"] = f"new{i}" if i // 3 % 3 else None
        for app in apps.values():
            done = app.write(f"k{i}", f"new{i}") if i // 3 % 3 else app.delete(f"k{i}")
            assert done.status == 200, done.body
        if all(healer.poll() is not None for healer in healers):
            break
    result = [json.loads(healer.communicate(timeout=300)[0]) for healer in healers]
    assert sum(one.get("healed", 0) for one in result) > 0, result
    code, last = compare(cluster, "--heal")
    assert code == 0, last
    left = {f"k{i}": "old" for i in range(keys)} | touched
    wanted = {key: value.encode() for key, value in left.items() if value is not None}
    for mode, app in apps.items():
        assert {key: app.read(key).json.get("value") for key in touched} == touched, mode
        wait_for(f"{mode}: the same on all nodes", lambda f=mode: all(c == wanted for c in contents(cluster, f)))


def contents(cluster: Cluster, mode: str) -> list[dict[str, bytes]]:
    """Each node's keys and values, including uncollected tombstones."""
    found = []
    for node in cluster.nodes.values():
        client = node.client()
        keys = list(client.scan_iter(f"{mode}:*", count=1000))
        with client.pipeline(transaction=False) as pipe:
            for key in keys:
                pipe.hget(key, "v")
            found.append({key[3:].decode(): value for key, value in zip(keys, pipe.execute(), strict=True)})
    return found
