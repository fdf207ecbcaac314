"""Automatic failover on real nodes, with the default lease and detection time."""

from __future__ import annotations

import http.client
import json
import os
import signal
import subprocess
import time
from functools import partial

import pytest

from holdfast.evidence import drill
from holdfast.region.lease import LEASE_SEC, WAIT_SEC

from app.tests.integration.comparing import compare
from tests.support.local_servers import free_port
from tests.support.service.cluster import TOKENS, program
from tests.support.service.two_regions import NAMES
from tests.support.service.witnessed import acknowledged, client, more, running
from tests.support.waiting import wait_for


@pytest.fixture
def world(tmp_path):
    yield from running(tmp_path)


@pytest.mark.long
@pytest.mark.parametrize("leased", [True, False], ids=["leased", "control"])
def test_a_partitioned_region_stops_before_the_standby_starts(world, tmp_path, leased):
    launch = None if leased else (__file__.replace("test_auto_failover", "broken_lease"),)
    old, old_ap = world.west.run("serve", "cp", launch=launch), world.west.run("serve", "ap")
    new = world.east.run("serve", "cp")
    # An RPO of 19 s covers the detection time and one lease, but not also the standby's wait before it promotes.
    world.set_rpo(19, *zip(NAMES))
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
    assert first - lost_at < 22, "the failover must leave 8 s of the 30 s target for DNS"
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

    for switch in ("on", "off"):
        assert world.auto(switch)[0] == 0
        world.west.nodes["db_g1"].client().hdel("holdfast:guard", "failover")  # a repair drops this field
        wait_for("the agent sets the switch", lambda wanted=switch: world.switches() == [wanted] * 3)


@pytest.mark.long
def test_a_runbook_or_an_exceeded_rpo_blocks_automatic_failover_but_a_manual_claim_works(world):
    old = world.west.run("serve", "cp")
    world.arm()
    lock = world.east.root / "runbook.lock"
    lock.write_text(json.dumps({"holder": "ann", "runbook": "deploy", "heartbeat": time.time()}))
    world.await_state("paused")
    slow = http.client.HTTPConnection("127.0.0.1", old.port, timeout=30)
    headers = {"Authorization": f"Bearer {TOKENS['boss']}", "If-None-Match": "*", "Transfer-Encoding": "chunked"}
    wait_for("west serves", old.ready)
    slow.putrequest("PUT", "/v1/kv/slow")
    for header in headers.items():
        slow.putheader(*header)
    slow.endheaders()
    world.partition()
    wait_for("west closes", lambda: not old.ready())
    slow.send(b"1\r\nv\r\n0\r\n\r\n")
    assert json.load(slow.getresponse())["error"]["code"] == "outcome_unknown", "the lease expired mid-request"
    world.set_rpo(15, NAMES)
    lock.unlink()
    world.await_state("refused")
    assert world.held("state") == "armed"

    assert world.east.region("auto")[1]["claimable"]
    world.detach()
    started = time.monotonic()
    code, _, stderr = world.east.region("promote", "--epoch", "11", "--claim")
    assert code == 0, stderr
    assert time.monotonic() - started > WAIT_SEC
    assert (world.held("state"), world.held("region")) == ("off", "east")


@pytest.mark.long
def test_a_takeover_survives_the_death_of_every_agent(world):
    new = world.east.run("serve", "cp")
    world.arm()
    world.west.stop()
    wait_for("the claim", lambda: world.held("state") == "claimed")
    for agent in world.agents:
        agent.process.send_signal(signal.SIGKILL)
    started = time.monotonic()
    for name in NAMES:
        world.agent(world.east, name)
    wait_for("east serves", new.ready)
    assert time.monotonic() - started > WAIT_SEC


def reactivate(world, fence, *command):
    assert world.west.region("fence", "--epoch", str(fence), "--reason", "test")[0] == 0
    code, _, stderr = world.west.region(*command)
    assert (code, world.held("state"), world.switches()) == (0, "off", ["off"] * 3), stderr


def test_unsafe_arming_is_refused_and_opening_or_restoring_a_region_disarms_failover(world):
    def refused(cause, **extra):
        code, _, stderr = world.auto("on", **extra)
        assert (code, world.held("state")) in ((6, "off"), (6, "")), stderr
        assert cause in stderr

    refused("127.0.0.1", WITNESS=f"127.0.0.1:{world.witness.port}")
    unleased = world.west.run("serve", "cp", WITNESS="")
    refused("WITNESS")
    unleased.stop()
    world.witness.client().hset("holdfast:witness", "term", 0)  # as if the witness had been restored from a backup
    refused("holdfast region auto off")
    world.witness.client().flushall()
    refused("holdfast region auto off")
    assert world.auto("off")[0] == 0
    world.arm()
    assert not world.auto("off", "--if-new")[1]["changed"]
    with pytest.raises(AssertionError, match="WITNESS is not set"):
        world.west.run("serve", "cp", WITNESS="")

    nowhere = ",".join(f"{name}=127.0.0.1:{free_port()}" for name in NAMES)
    alone = world.west.run("serve", "cp", WITNESS=f"127.0.0.1:{free_port()}", PEER_NODES=nowhere)
    create = partial(alone.kv, "PUT", "k", b"v", headers={"If-None-Match": "*"})
    assert [reply.code for reply in (alone.kv("GET", "k"), alone.request("GET", "/v1/kv"), create())] == ["fenced"] * 3
    reactivate(world, 2, "open", "--confirm", "west")
    wait_for("it needs no lease", alone.ready)
    assert create().status == 200, "the refused write was not stored"
    world.arm()
    reactivate(world, 4, "adopt", "--epoch", "5", "--fenced-at", "4")

    world.active_agent.stop()
    for node in world.west.nodes.values():  # as after a promotion without a witness
        node.client().hset("holdfast:guard", "failover", "off 1 earlier")
    assert world.auto("off", "--if-new")[1]["changed"]
    world.witness.kill()
    assert world.auto("off")[0] == 6
    assert world.auto("off", "--confirm", "west")[0] == 0


def test_a_terminal_gets_text_and_a_program_gets_json(world):
    def run(*arguments, terminal="", **streams):
        command = [*program(None), "region", "auto", *arguments]
        env = world.west.env("cp", HOLDFAST_TERMINAL=terminal)
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams
        return subprocess.run(command, env=env, text=True, timeout=60, **streams)

    piped = run("on")
    assert json.loads(piped.stdout) == {"result": "ok", "state": "armed", "reason": "", "claimable": False}
    assert "FAILOVER_ARMED" in piped.stderr
    assert run("on", "--json", terminal="1").stdout == run(terminal="1").stdout == piped.stdout
    for arguments, code in ((["on"], 0), (["off", "--if-new"], 0), (["off", "--confirm", "north"], 6)):
        done = run(*arguments, terminal="1")
        [line] = (done.stdout + done.stderr).splitlines()
        assert (done.returncode, "{" in line) == (code, False)
    screen, tty = os.openpty()
    with os.fdopen(screen) as shown, os.fdopen(tty, "w") as stream:
        assert run("on", stderr=stream).stdout == piped.stdout
        assert "FAILOVER_ARMED" in shown.readline()
        assert run("off", stdout=stream, stderr=stream).returncode == 0
        assert shown.readline().endswith("holdfast region auto on\n")
