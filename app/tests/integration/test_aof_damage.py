"""Damages a real AOF at seeded random places, and checks the guarantee of docs/storage-faults.md."""

from __future__ import annotations

import random
import re
from collections import Counter

import pytest

from app.tests.integration.disks import GUARD, PATIENT, aof, contents, damaged, identical, is_trusted, start_as_deployed
from app.tests.integration.repairs import empty, repair
from tests.support.service.cluster import App, Cluster, Node
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
KEYS = [f"key{number}" for number in range(15)]
#: One round each. The log's contents depend on timing, so a seed does not decide what the first three kinds hit.
DAMAGE = ("cut", "zeros", "any bit") * 3 + ("data bits",) * 7


def damage(log: bytes, how: str, rnd: random.Random) -> bytes:
    at = int(rnd.random() * len(log))
    if how in ("cut", "zeros"):
        return log[:at].ljust(len(log) if how == "zeros" else 0, b"\0")
    # Most random flips break the framing or hit an overwritten value, so also aim at recent keys, tags and values.
    fields = list(re.finditer(rb"key\d+|\d{8}\.[0-9a-f.]{45}|value \d+", log))[-80:]
    places = [at] if how == "any bit" else [rnd.randrange(*field.span()) for field in rnd.choices(fields, k=8)]
    altered = bytearray(log)
    for place in places:
        altered[place] ^= 1 << rnd.randrange(8)
    return bytes(altered)


def change(app: App, expected: dict[str, bytes], rnd: random.Random) -> None:
    for key in rnd.choices(KEYS, k=20):
        if rnd.random() < 0.25:
            assert app.kv("DELETE", key).status == 200
            expected.pop(key, None)
        else:
            headers = rnd.choice(({}, {"If-Match" if key in expected else "If-None-Match": "*"}))
            expected[key] = b"value %d" % rnd.randrange(10**6, 10**7)
            assert app.kv("PUT", key, expected[key], headers=headers).status == 200


def check_reads(app: App, expected: dict[str, bytes]) -> None:
    replies = {key: app.kv("GET", key) for key in KEYS}
    assert {key: reply.body for key, reply in replies.items() if reply.status != 404} == expected, "wrong data"


def values(node: Node) -> dict[str, bytes]:
    held = {key[3:].decode("latin-1"): row for key, row in contents(node).items() if key.startswith(b"cp:")}
    return {key: value for key, (_tag, kind, value) in held.items() if not (kind or b"").startswith(b"d")}


def run_rounds(cluster: Cluster, seed: int, believed: bool = False) -> Counter[str]:
    """``believed``: mark the node as verified without verifying it."""
    rnd, expected, outcomes = random.Random(seed), {}, Counter()
    app, bad = cluster.run("serve", "cp", **PATIENT), cluster.nodes["db_g1"]
    for name in () if believed else cluster.nodes:
        cluster.run("replicate", "ap", name, DATA_FORMAT="2", TOMBSTONE_GRACE_SEC="2")
    # A disk from before the node's last repair has another incarnation, and looks like a server that was replaced.
    identity = ("state", "region", "node", "nodes", "region_epoch", "incarnation", "joined")
    for how in rnd.sample(DAMAGE, len(DAMAGE)):
        change(app, expected, rnd)
        before = bad.client().hmget(GUARD, *identity)
        bad.kill()
        aof(bad).write_bytes(damage(aof(bad).read_bytes(), how, rnd))
        if start_as_deployed(bad) and bad.client().hmget(GUARD, *identity) == before:
            if believed:
                bad.client().hset(GUARD, "verified", bad.client().info("server")["run_id"])
            wait_for("it is verified", lambda: check_reads(app, expected) or is_trusted(bad))
            outcomes["verified"] += 1
        else:  # it stays down or out of the quorum, until an operator empties it
            assert how != "data bits", "a log with intact framing and identity must need no operator"
            check_reads(app, expected)
            empty(cluster, bad.name)
            assert repair(cluster, bad.name)[0] == 0
            outcomes["emptied"] += 1
        assert [values(node) for node in cluster.nodes.values()] == [expected] * 3, "wrong data"
        wait_for("tags, floors and indexes agree", lambda: believed or identical(*cluster.nodes.values()))
        if found := damaged(cluster):
            assert found == [bad.name]
            assert repair(cluster, bad.name, "--suspect")[0] == 0
            outcomes["reported"] += 1
    return outcomes


@pytest.mark.parametrize("seed", range(4))
def test_no_damage_is_served_spreads_or_remains(cluster: Cluster, seed: int) -> None:
    outcomes = run_rounds(cluster, seed)
    print(dict(outcomes))
    assert outcomes["verified"] >= DAMAGE.count("data bits")


def test_negative_control_without_verification(cluster: Cluster) -> None:
    with pytest.raises(AssertionError, match="wrong data"):
        run_rounds(cluster, 0, believed=True)
