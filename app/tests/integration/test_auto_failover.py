"""Automatic failover on real nodes, with the default lease and detection time."""

from __future__ import annotations

import itertools
import json
import signal
import threading
import time
from contextlib import contextmanager

import pytest
from cluster import wait_for
from comparing import compare
from histories import Connection
from two_regions import NAMES
from witnessed import Witnessed

from holdfast.evidence import drill
from holdfast.region.lease import LEASE_SEC, WAIT_SEC


@pytest.fixture
def world(tmp_path):
    made = Witnessed(tmp_path)
    try:
        made.start()
        yield made
    finally:
        made.stop()


@contextmanager
def client(app, prefix):
    """Writes new keys through the fast path. Yields a growing list of (time of the answer, status, key)."""
    answers, over = [], threading.Event()

    def write():
        connection = Connection(app.port)
        for number in itertools.takewhile(lambda _: not over.wait(0.05), range(5000)):
            status, _ = connection.ask("POST", f"/write/{prefix}{number}/v")
            answers.append((time.monotonic(), status, f"{prefix}{number}"))

    thread = threading.Thread(target=write, daemon=True)
    thread.start()
    try:
        yield answers
    finally:
        over.set()
        thread.join()


def acknowledged(answers):
    return [(at, key) for at, status, key in answers if status == 200]


def more(answers, count):
    wanted = len(answers) + count
    wait_for(f"{count} more answers", lambda: len(answers) >= wanted)


@pytest.mark.long
@pytest.mark.parametrize("leased", [True, False], ids=["leased", "control"])
def test_a_partitioned_region_stops_before_the_standby_starts(world, tmp_path, leased):
    launch = None if leased else (__file__.replace("test_auto_failover", "broken_lease"),)
    old, old_ap = world.west.run("serve", "cp", launch=launch), world.west.run("serve", "ap")
    new = world.east.run("serve", "cp")
    world.arm()
    with client(old, "old") as stayed, client(new, "new") as followed:
        wait_for("west serves", lambda: acknowledged(stayed))
        lost_at = time.monotonic()
        world.partition()
        first, _ = wait_for("east serves", lambda: acknowledged(followed))[0]
        more(stayed, 5)
    last, _ = acknowledged(stayed)[-1]
    print(f"last old acknowledgement after {last - lost_at:.1f} s, first new one after {first - lost_at:.1f} s")
    assert (last < first) == leased
    if not leased:
        return
    assert first - lost_at < 22, "DNS needs the rest of 30 s"
    assert (old.read("old0").code, old.read("never").code, old_ap.write("k", "v").code) == ("fenced",) * 3
    assert old.request("GET", "/health").json["reason"] == "no_lease"
    for name in NAMES:
        assert (world.east.root / "redis" / name / "role").read_text() == "primary\n"
        assert "replicaof" not in (world.east.root / "redis" / name / "replication.conf").read_text()
    world.await_state("failed_over")
    [page] = wait_for("the report", lambda: list(world.east.root.glob("records/*/record.json")))
    assert drill.load(page.parent).verdict == "passed"
    assert (page.parent / "report.html").exists()

    world.partition(False, False)
    wait_for("west is fenced", lambda: world.west.states() == ["fenced"] * 3)
    listed = {line["key"] for line in compare(world.west, tmp_path / "lost.jsonl")[2]}
    missing = {key for _, key in acknowledged(stayed) if new.read(key).status != 200}
    assert missing
    assert missing <= listed
    assert world.auto("off", "--confirm", "west")[0] == 6, "west cannot take the witness back"

    world.witness.kill()
    world.west.kill_nodes()
    with client(new, "alone") as alone:
        more(alone, int(LEASE_SEC * 20) + 20)
    assert len(acknowledged(alone)) == len(alone), "the new region needs neither witness nor standby"


@pytest.mark.long
def test_losing_the_witness_or_the_standby_fails_no_request(world):
    app = world.west.run("serve", "cp")
    world.arm()
    with client(app, "k") as answers:
        for standby, witness in ((True, False), (False, False), (False, True), (False, False)):
            world.partition(standby, witness)
            more(answers, 170 if standby or witness else 40)
        world.witness.kill()
        world.start_witness()
        for _ in range(3):  # a flapping link
            world.partition()
            more(answers, 25)
            world.partition(False, False)
            more(answers, 50)
    assert len(acknowledged(answers)) == len(answers)
    assert world.held("state") == "armed"


@pytest.mark.long
def test_a_runbook_pauses_it_too_much_lag_is_refused_and_an_operator_can_claim(world):
    old = world.west.run("serve", "cp")
    world.arm()
    lock = world.east.root / "runbook.lock"
    lock.write_text(json.dumps({"holder": "ann", "runbook": "deploy", "heartbeat": time.time()}))
    world.await_state("paused")
    world.partition()
    wait_for("west closes", lambda: not old.ready())
    for agent in world.agents:
        agent.stop()
    world.east.settings["FAILOVER_RPO_SEC"] = "10"
    world.agents = [world.agent(world.east, *NAMES)]
    lock.unlink()
    world.await_state("refused")
    assert world.held("state") == "armed"

    assert world.east.region("auto")[1]["claimable"]
    world.cut_loose()
    began = time.monotonic()
    code, _, words = world.east.region("promote", "--epoch", "11", "--claim")
    assert code == 0, words
    assert time.monotonic() - began > WAIT_SEC
    assert (world.held("state"), world.held("region")) == ("off", "east")


@pytest.mark.long
def test_a_takeover_survives_the_death_of_every_agent(world):
    new = world.east.run("serve", "cp")
    world.arm()
    world.west.stop()
    wait_for("the claim", lambda: world.held("state") == "claimed")
    for agent in world.agents:
        agent.process.send_signal(signal.SIGKILL)
    began = time.monotonic()
    for name in NAMES:
        world.agent(world.east, name)
    wait_for("east serves", new.ready)
    assert time.monotonic() - began > WAIT_SEC


def test_arming_is_refused_until_it_is_safe(world):
    def refused(cause, **extra):
        code, _, words = world.auto("on", **extra)
        assert (code, world.held("state")) in ((6, "off"), (6, "")), words
        assert cause in words

    refused("127.0.0.1", WITNESS=f"127.0.0.1:{world.witness.port}")
    unleased = world.west.run("serve", "cp", WITNESS="")
    refused("WITNESS")
    unleased.stop()
    world.witness.client().hset("holdfast:witness", "term", 0)  # restored
    refused("holdfast region auto off")
    world.witness.client().flushall()
    refused("holdfast region auto off")
    assert world.auto("off")[0] == 0
    world.arm()
    assert not world.auto("off", "--if-new")[1]["changed"]
    with pytest.raises(AssertionError, match="WITNESS is not set"):
        world.west.run("serve", "cp", WITNESS="")
    world.witness.kill()
    assert world.auto("off")[0] == 6
    assert world.auto("off", "--confirm", "west")[0] == 0
