"""Data format 2 in CP mode, on real nodes and without HTTP: conditional writes, expiry and listing.

Also covers how tombstone collection and repair handle such data.
"""

from __future__ import annotations

import subprocess
import time

import pytest

from holdfast import kinds
from holdfast.cp.contract import Condition
from holdfast.errors import NoQuorum, NotFound, PreconditionFailed
from holdfast.listing import PAGE_BYTES
from holdfast.nodes import scripts

from app.tests.integration.cp_registers import ABSENT, PRESENT, everywhere, future_tag, service, tag
from tests.support.service.cluster import loaded
from tests.support.waiting import wait_for

BINARY = bytes(range(256))


@pytest.fixture(scope="module")
def cp(shared):
    for name in shared.nodes:
        shared.run("replicate", "ap", name, DATA_FORMAT="2")
    wait_for("the nodes are indexed", lambda: everywhere(shared, "holdfast:cp", "index") == [b"complete"] * 3)
    with service(shared) as made:
        yield made


def guarded(cluster, name, script, key, *args):
    client = cluster.nodes[name].client()
    guard = client.hmget(scripts.GUARD, "region", "node", "region_epoch", "membership_epoch", "incarnation", "state")
    return client.eval(script.source, 3, *scripts.cp_keys(key), *guard, *args)


def listed(cp, prefix, limit=200, values=False):
    pages = [cp.list(prefix, "", limit, values)]
    while pages[-1].next is not None:
        pages.append(cp.list(prefix, pages[-1].next, limit, values))
    return pages


def keys(pages):
    return [item.key for page in pages for item in page.items]


def test_a_write_is_applied_only_while_its_condition_holds(cp):
    with pytest.raises(PreconditionFailed):
        cp.write("c", b"no", condition=PRESENT)
    first = cp.write("c", BINARY, condition=ABSENT).version
    assert (cp.read("c").value, cp.read("c").version) == (BINARY, first)
    second = cp.write("c", b"", condition=Condition(True, first)).version
    for stale in (ABSENT, Condition(True, first)):
        with pytest.raises(PreconditionFailed):
            cp.write("c", b"no", condition=stale)
        with pytest.raises(PreconditionFailed):
            cp.delete("c", stale)
    assert cp.read("c").value == b""
    plain = cp.write("c", b"plain").version
    deleted = cp.delete("c", Condition(True, plain)).version
    with pytest.raises(PreconditionFailed):
        cp.write("c", b"no", condition=Condition(True, deleted))
    assert first < second < plain < deleted < cp.write("c", b"again", condition=ABSENT).version


def test_a_read_resolves_an_abandoned_paxos_promise_and_keeps_the_version_and_expiry(cp, shared):
    written, promise = cp.write("open", b"kept", ttl_ms=3_600_000), future_tag()
    for node in shared.nodes.values():
        node.client().hset("cp:open", "p", promise)
    for _again in range(2):
        read = cp.read("open")
        assert (read.value, read.version, read.expires_ms) == (b"kept", written.version, written.expires_ms)
    assert sum(held.decode() > promise for held in everywhere(shared, "cp:open", "t")) >= 2


def test_a_ballot_keeps_a_value_that_one_of_two_nodes_lacks_below_its_floor(cluster):
    one, two, _three = (node.client() for node in cluster.nodes.values())
    one.hset("cp:missed", mapping={"t": tag(1), "k": "v", "v": "kept", "p": tag(3)})
    two.hset("holdfast:cp", "floor", tag(2))
    cluster.nodes["db_g3"].kill()
    with service(cluster) as cp:
        read = cp.read("missed")
    assert (read.value, read.version) == (b"kept", tag(1))
    assert two.hget("cp:missed", "v") == b"kept"


def test_an_expired_key_is_absent_and_becomes_a_tombstone(cp, shared):
    before = time.time() * 1000
    lease = cp.write("lease", b"one", ttl_ms=50, condition=ABSENT)
    assert before + 49 <= lease.expires_ms <= time.time() * 1000 + 50
    cp.write("lasting", b"x", ttl_ms=50)
    cp.write("lasting", b"x")
    last = cp.write("session", b"x", ttl_ms=50)
    wait_for("the deadline", lambda: time.time() * 1000 > last.expires_ms)
    with pytest.raises(NotFound):
        cp.read("session")
    assert sum(kinds.is_tombstone(kind) for kind in everywhere(shared, "cp:session", "k")) >= 2
    with pytest.raises(PreconditionFailed):
        cp.write("lease", b"renewed", ttl_ms=50, condition=Condition(True, lease.version))
    assert cp.write("lease", b"two", condition=ABSENT).version > lease.version
    assert cp.read("lasting").expires_ms is None


@pytest.mark.parametrize("limit", [1, 3, 200])
def test_a_listing_has_each_existing_key_once_in_byte_order(cp, shared, limit):
    prefix = f"l{limit}/"
    names = [prefix + name for name in ("", "B", "a", "a/b", "b", "z", "é", "\uffff", "😀")]
    versions = {name: cp.write(name, name.encode(), ttl_ms=3_600_000).version for name in reversed(names)}
    for outside in (prefix[:-1], prefix[:-1] + "0"):
        cp.write(outside, b"x")
    cp.write(prefix + "deleted", b"x")
    cp.delete(prefix + "deleted")
    expired = cp.write(prefix + "expired", b"x", ttl_ms=1)
    for node, name in zip(shared.nodes.values(), names[1:4], strict=True):  # make each node miss a different key
        wait_for("it has arrived", lambda node=node, name=name: node.client().delete(f"cp:{name}"))
        node.client().zrem("holdfast:index:cp", name)
        node.client().hset(f"cp:{prefix}b", "p", future_tag())
    wait_for("the deadline", lambda: time.time() * 1000 > expired.expires_ms)
    pages = listed(cp, prefix, limit, values=True)
    assert keys(pages) == names
    assert all(len(page.items) <= limit for page in pages)
    for item in (item for page in pages for item in page.items):
        assert (item.value, item.version) == (item.key.encode(), versions[item.key])
        assert item.expires_ms
    assert {item.value for page in listed(cp, prefix) for item in page.items} == {None}


def test_a_listing_resolves_an_open_paxos_promise_before_omitting_the_key(cp, shared):
    """Covers a key that did not exist at the time of the promise, and one whose tombstone was collected afterwards."""
    deleted, promise = cp.delete("promised/collected").version, future_tag()
    wait_for("all nodes have the tombstone", lambda: all(everywhere(shared, "cp:promised/collected", "t")))
    both = ("promised/collected", "promised/new")
    for name in shared.nodes:
        for key in both:
            guarded(shared, name, scripts.CP_PREPARE, key, promise)
        assert guarded(shared, name, scripts.CP_COLLECT_DROP, both[0], "batch", deleted) == [b"OK", 1]
    assert keys(listed(cp, "promised/")) == []
    for key in both:
        assert sum((held or b"").decode() > promise for held in everywhere(shared, f"cp:{key}", "t")) >= 2


def test_a_listing_with_values_splits_pages_at_the_byte_limit(cp):
    for number in range(5):
        cp.write(f"large/{number}", bytes(PAGE_BYTES // 2))
    assert [len(page.items) for page in listed(cp, "large/", values=True)] == [2, 2, 1]
    assert [len(page.items) for page in listed(cp, "large/")] == [5]


def test_a_listing_that_runs_out_of_time_goes_on_with_the_next_page(cp, shared, monkeypatch):
    names = [f"late/{number}" for number in range(3)]
    for name in names:
        cp.write(name, b"x")
        for node in shared.nodes.values():
            node.client().hset(f"cp:{name}", "p", future_tag())
    time_left, read = [1.0], cp._read
    monkeypatch.setattr(cp, "_time_left", lambda _deadline: time_left[0])
    monkeypatch.setattr(cp, "_read", lambda *arguments: (read(*arguments), time_left.insert(0, 0.0))[0])
    first = cp.list("late/", "", 200, False)
    monkeypatch.undo()
    assert (keys([first]), first.next) == (names[:1], names[0])
    assert keys([cp.list("late/", first.next, 200, False)]) == names[1:]


def test_keys_expire_and_conditional_deletes_work_on_full_nodes(cp, shared):
    version, expiring = cp.write("full/a", b"x").version, cp.write("full/b", b"x", ttl_ms=1)
    wait_for("all nodes have both", lambda: all(everywhere(shared, "cp:full/b", "t")))
    wait_for("the deadline", lambda: time.time() * 1000 > expiring.expires_ms)
    try:
        for node in shared.nodes.values():
            node.client().config_set("maxmemory", 1)
        with pytest.raises(NoQuorum):
            cp.write("full/a", b"y", condition=Condition(True, version))
        cp.delete("full/a", Condition(True, version))
        with pytest.raises(NotFound):
            cp.read("full/b")
    finally:
        for node in shared.nodes.values():
            node.client().config_set("maxmemory", 0)


def test_format_1_data_survives_the_format_switch_collection_and_repair(cluster):
    """These steps share one test, because each needs the cluster state that the previous one leaves."""
    one, two, three = (node.client() for node in cluster.nodes.values())
    old_acl = ("-zadd", "-zrem", "-zrange")
    for client in (one, two, three):
        client.execute_command("ACL", "SETUSER", "service", *old_acl)
        with client.pipeline(transaction=False) as pipe:
            for number in range(1200):
                pipe.hset(f"cp:old/{number:04}", mapping={"t": tag(1), "k": "v", "v": "x"})
            pipe.hset("ap:old", mapping={"ver": f"00000001.{1:016x}.db_g1", "k": "v", "v": "x"})
            pipe.execute()
    with service(cluster) as cp:
        cp.write("plain", b"x")
        cp.delete("plain")
        assert set(one.hgetall("cp:plain")) | set(two.hgetall("cp:plain")) == {b"t", b"k", b"v"}
        assert not one.keys("holdfast:index:*")
        with pytest.raises(NoQuorum) as refused:
            cp.list("", "", 200, False)
        assert refused.value.details == {"reason": "indexing"}

        for client in (one, two, three):
            client.execute_command("ACL", "SETUSER", "service", *(f"+{command[1:]}" for command in old_acl))
        cp.write("unread", BINARY, ttl_ms=1)
        cp.write("kept", BINARY, condition=ABSENT)
        two.hset("cp:abandoned", "p", tag(2))
        replicators = [
            cluster.run("replicate", "ap", name, DATA_FORMAT="2", TOMBSTONE_GRACE_SEC="1") for name in cluster.nodes
        ]
        gone = ("cp:plain", "cp:unread", "cp:abandoned")
        wait_for("nothing is left of them", lambda: not any(client.exists(*gone) for client in (one, two, three)))
        expected = ["kept", *(f"old/{number:04}" for number in range(1200))]
        assert keys(listed(cp, "")) == expected
        assert one.zcard("holdfast:index:cp") == len(expected)
        assert one.zrange("holdfast:index:ap", 0, -1) == [b"old"]

        for replicator in replicators[:2]:
            replicator.stop()
        promise = tag(2**50)
        one.hset("cp:promised", "p", promise)
        three.flushall()
        done = subprocess.run([loaded(), "-m", "holdfast", "repair", "db_g3"], env=cluster.env("cp"), timeout=60)
        assert done.returncode == 0
        assert three.hgetall("cp:promised") == {b"p": promise.encode()}
        assert three.hgetall("cp:kept") in (one.hgetall("cp:kept"), two.hgetall("cp:kept"))
        wait_for("the repaired node is indexed", lambda: three.hget("holdfast:cp", "index") == b"complete")
        assert three.zcard("holdfast:index:cp") == len([*expected, "promised"])
