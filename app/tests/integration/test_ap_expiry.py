"""Data format 2 in AP mode on real nodes: replication, anti-entropy and collection of binary and expiring values."""

from __future__ import annotations

from holdfast.nodes import scripts
from holdfast.versions import Version

from app.tests.integration.ap_zones import ZONES, contents, converged, plant, run
from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for

BINARY = bytes(range(256))


def listed(app: App) -> list[str] | None:
    reply = app.request("GET", "/v1/kv")
    return [item["key"] for item in reply.json["items"]] if reply.json.get("source") == "db_g3" else None


def test_expired_values_are_collected_on_every_node_without_resurrecting_older_values(cluster: Cluster) -> None:
    plant(cluster, ZONES, "lasting", 1000, "v e=99999999999999")
    writer, reader = (cluster.run("serve", "ap", zone, DATA_FORMAT="2") for zone in ("db_g1", "db_g3"))
    replicators = [cluster.run("replicate", "ap", z, DATA_FORMAT="2", TOMBSTONE_GRACE_SEC="0.5") for z in ZONES]
    wait_for("indexed", lambda: listed(reader))
    merged = [
        (r, f'ap_full_merges_total{{node="{o}"}}')
        for r, z in zip(replicators, ZONES, strict=True)
        for o in {*ZONES} - {z}
    ]
    wait_for("the first full merges are over", lambda: all(r.metric(name) for r, name in merged))
    plant(cluster, ZONES[1:2], "missed", 1000, "v", b"older")
    plant(cluster, ZONES[:1], "missed", 2000, "v e=3000", BINARY)
    # From here on the reader's zone is replicated by a process that is still on format 1.
    replicators.pop().stop()
    replicators.append(cluster.run("replicate", "ap", "db_g3", TOMBSTONE_GRACE_SEC="0.5"))
    expires = writer.kv("PUT", "binary", BINARY, "?ttl=3600").json["expires"]
    for key in ("short", "renewed"):
        assert writer.kv("PUT", key, b"first", "?ttl=0.05").status == 200
    wait_for("expired", lambda: writer.kv("GET", "renewed").status == 404)
    assert reader.kv("PUT", "renewed", b"second").status == 200
    left = ["binary", "lasting", "renewed"]
    stored = {f"ap:{key}".encode() for key in left}
    wait_for("collected", lambda: converged(cluster) and set(contents(cluster, "db_g1")) == stored)
    for node in cluster.nodes.values():
        assert node.client().zrange("holdfast:index:ap", 0, -1) == [key.encode() for key in left]
    assert listed(reader) == left
    got = reader.kv("GET", "binary")
    assert (got.body, got.headers["Holdfast-Expires"]) == (BINARY, str(expires))
    assert writer.kv("GET", "renewed").body == b"second"
    assert not [e for r in replicators for e in r.entries() if e["level"] == "ERROR"]


def test_digests_include_expiry_times_and_omit_collectable_entries(cluster: Cluster) -> None:
    collected, ended = 5000, 9000
    entries = {"old and expired": (5000, 9000), "young": (5001, 6000), "lasting": (1000, 9001)}
    for key, (written, expires) in entries.items():
        plant(cluster, ZONES[:1], key, written, f"v e={expires}", BINARY)
        plant(cluster, ZONES[1:2], key, written, f"v e={expires + (key == 'lasting')}", BINARY)
    args = [0, 100, f"{ended:012x}", "1", f"{collected:012x}", ended, f"{collected:012x}"]
    rows = [run(cluster, zone, scripts.AP_DIGEST, [scripts.GUARD], args)[3] for zone in ZONES[:2]]
    first, second = (dict(zip(flat[::4], flat[3::4], strict=True)) for flat in rows)
    assert {key: first[key] == second[key] for key in first} == {b"young": True, b"lasting": False}


def test_a_listing_pages_past_many_deleted_keys(cluster: Cluster) -> None:
    with cluster.nodes["db_g3"].client().pipeline(transaction=False) as pipe:
        for i in range(1200):
            entry = {"ver": str(Version(1, 1000, 0, "db_g1")), "k": "v" if i in (499, 500, 1199) else "d", "v": ""}
            pipe.hset(f"ap:{i:04}", mapping=entry)
        pipe.execute()
    cluster.run("replicate", "ap", "db_g3", DATA_FORMAT="2")
    app = cluster.run("serve", "ap", "db_g1", DATA_FORMAT="2")
    wait_for("it falls back to the only node with an index", lambda: listed(app))
    pages = [app.request("GET", f"/v1/kv?after={after}").json for after in ("", "0499", "0999")]
    found = [([item["key"] for item in page["items"]], page["next"]) for page in pages]
    assert found == [(["0499"], "0499"), (["0500"], "0999"), (["1199"], None)]
