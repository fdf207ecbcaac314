"""Heal, replay and backup preserve format 2 data.

That includes binary values, expiry times, and CP values that a later Paxos round stored again under a newer tag.
"""

from __future__ import annotations

import asyncio
import base64
import time
from pathlib import Path

import pytest

from holdfast.probe.client import Client, Url
from holdfast.region.edge_store import EdgeStore
from holdfast.region.lost_writes import ABSENT, SAME_DEADLINE_MS, Content

from app.tests.integration.comparing import compare, replay
from app.tests.integration.node_differences import HOUR_MS, classes, put, tag, values, version
from app.tests.integration.node_differences import compare as compare_nodes
from app.tests.integration.previews import aside, beside, extracts
from tests.support.service.backups import moment as shown
from tests.support.service.cluster import TOKENS, App, Cluster
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

BINARY = bytes(range(256)) + b"\r\n#TS:1\r\n"
MODES = ("cp", "ap")


def serve(cluster: Cluster) -> dict[str, App]:
    for name in NAMES:
        cluster.run("replicate", "ap", name, DATA_FORMAT="2")
    apps = {mode: cluster.run("serve", mode, DATA_FORMAT="2") for mode in MODES}
    for app in apps.values():
        wait_for("serves fresh data", lambda app=app: app.request("GET", "/v1/kv").json.get("stale") is False)
    return apps


def assert_holds(app: App, key: str, value: bytes, expires_ms: int) -> None:
    got = app.kv("GET", key)
    assert got.body == value
    assert abs(int(got.headers["Holdfast-Expires"]) - expires_ms) < SAME_DEADLINE_MS


@pytest.mark.long
def test_heal_copies_values_with_their_expiry_times(cluster: Cluster) -> None:
    later, written = int(time.time() * 1000) + HOUR_MS, tag(ms=2 * HOUR_MS)
    kinds = {"cp": f"v e={later} l={written}", "ap": f"v e={later}"}
    for mode, at in (("cp", tag()), ("ap", version("db_gone"))):
        put(cluster, NAMES[:2], f"{mode}:missed", at, BINARY, kinds[mode])
        put(cluster, NAMES[:1], f"{mode}:expired", at, "x", "v e=1")
    cluster.nodes["db_g1"].client().hset("cp:promised", "p", tag())
    code, told = compare_nodes(cluster)
    assert (code, classes(told)) == (4, {"missed": "missed"})
    held = next(one for one in told["first"] if one["face"] == "cp")["nodes"]["db_g1"]
    assert (held["version"], held["expires"]) == (written, later)
    code, told = compare_nodes(cluster, "--heal")
    assert (code, told["healed"]) == (0, 2)
    for mode, kind in kinds.items():
        assert values(cluster, f"{mode}:missed") == [BINARY] * 3
        assert cluster.nodes["db_g3"].client().hget(f"{mode}:missed", "k") == kind.encode()


@pytest.mark.long
def test_unreplicated_writes_are_replayed_with_their_expiry_times(regions: Regions, tmp_path: Path) -> None:
    later, west = int(time.time() * 1000) + HOUR_MS, regions.west
    older, kept = {"cp": tag(1), "ap": version("db_g1", 1)}, tag(2)
    for mode in MODES:
        put(west, NAMES, f"{mode}:ended", older[mode], "older")
    put(west, NAMES, "cp:kept", kept)
    regions.in_step()
    west.region("fence", "--epoch", "2", "--reason", "drill")
    regions.fail_over()
    for mode, at in (("cp", tag(ms=1000)), ("ap", version("db_g1", ms=1000))):
        put(west, NAMES, f"{mode}:binary", at, BINARY, f"v e={later}")
        for key in ("ended", "moot"):
            put(west, NAMES, f"{mode}:{key}", at, "x", "v e=1")
    put(west, NAMES, "cp:kept", tag(ms=1000), "x", f"v l={kept}")
    apps, out = serve(regions.east), tmp_path / "lost.jsonl"
    regions.east.await_settled()
    _code, told, lines = compare(west, out)
    assert {(line["face"], line["key"]) for line in lines} == {(m, key) for m in MODES for key in ("binary", "ended")}
    assert told["moot"] == {"cp": 1, "ap": 1}
    line = next(line for line in lines if line["key"] == "binary")
    assert (line["value"], base64.b64decode(line["value_base64"]), line["expires"]) == (None, BINARY, later)
    code, told, words = replay(out, **apps)
    assert (code, told["replayed"]) == (0, 4), words
    for app in apps.values():
        assert_holds(app, "binary", BINARY, later)
        assert app.kv("GET", "ended").status == 404, "the older value must not outlive the write that expired"
    assert replay(out, **apps)[1]["already"] == 4
    assert compare(west, out)[2] == []


class WithoutV1(Client):
    """A client whose /v1/ requests all get a 404, as they would from an older release."""

    async def request(self, method, target, *rest):
        return await super().request(method, target.replace("/v1/", "/v0/"), *rest)


@pytest.mark.parametrize(("data_format", "kind"), [("2", Client), ("1", Client), ("1", WithoutV1)])
def test_a_replay_is_conditional_where_the_service_allows_it(shared: Cluster, data_format: str, kind: type) -> None:
    app, key = shared.run("serve", "cp", DATA_FORMAT=data_format), f"a/{data_format} {kind.__name__}"

    async def race() -> list[str]:
        store = EdgeStore(kind(Url(False, "127.0.0.1", app.port), TOKENS["boss"], None), "cp", 30)
        store.client.start()
        codes = []
        for content in (Content(b"replayed"), ABSENT, Content(b"x", int(time.time() * 1000) + HOUR_MS)):
            seen = await store.read(key)
            assert seen.version == app.read(key).json.get("version", "")
            app.write(key, "by a client")
            codes.append((await store.write(key, content, seen)).code)
        store.client.close()
        return codes

    assert asyncio.run(race()) == (["precondition_failed"] * 3 if data_format == "2" else ["ok", "ok", "not_supported"])
    assert app.read(key).json["value"] == "by a client"


@pytest.mark.long
def test_backups_restore_single_keys_and_the_region(east: Restorable, tmp_path: Path) -> None:
    apps, expires = serve(east), {}
    east.collect()
    for mode, app in apps.items():
        app.kv("PUT", "short", b"x", "?ttl=2")
        expires[mode] = app.kv("PUT", "binary", BINARY, "?ttl=3600").json["expires"]
        wait_for("everywhere", lambda mode=mode: values(east, f"{mode}:binary") == [BINARY] * 3)
    east.nodes["db_g1"].client().hset("cp:promised", "p", tag())
    assert east.stores["db_g1"].collect("--census").code == 0
    between = east.moment_between()
    for app in apps.values():
        wait_for("expired", lambda app=app: app.kv("GET", "short").status == 404)
        assert app.kv("DELETE", "binary").status == app.kv("PUT", "new", b"x").status == 200
    east.collect()
    made, out = aside(east, between), tmp_path / "keys.jsonl"
    assert east.stores["db_g1"].verify(between, made["db_g1"]).code == 0
    preview = east.stores["db_g1"].run("compare", "db_g1", "--directory", made["db_g1"]).event("BACKUP_COMPARED")
    assert {(e["key"], e["what"]) for e in preview["examples"]} == {("binary", "back"), ("new", "gone")}
    for mode, app in apps.items():
        files = extracts(east, made, "--mode", mode, "--prefix", "")
        assert {e["key"]: e["same"] for e in beside(east, app, files, out)[:-1]} == {"binary": False, "short": True}
        assert replay(out, **{mode: app})[1]["replayed"] == 1
        assert_holds(app, "binary", BINARY, expires[mode])
        assert beside(east, app, files, out)[-1]["differ"] == 0
    east.fence(2)
    for name, directory in made.items():
        directory.rename(directory.with_name(f"{name}.used"))
        east.restore_to(name, between)
    east.adopt(3, "--to", shown(between))
    for mode, app in apps.items():
        items = wait_for("listed", lambda app=app: app.request("GET", "/v1/kv?values=true").json.get("items"))
        found = [(item["key"], item["expires"], base64.b64decode(item["value_base64"])) for item in items]
        assert found == [("binary", expires[mode], BINARY)]
