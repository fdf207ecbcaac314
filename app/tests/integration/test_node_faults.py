"""Injects each kind of Redis failure while a client writes continuously.

With one faulty node, requests succeed, the breaker names the failure, and the node rejoins after the fix without a
service restart. With two, requests are refused and never falsely acknowledged.
"""

from __future__ import annotations

import signal
import time
from collections import Counter
from collections.abc import Callable

import pytest

from app.tests.integration.node_faults import FAST_SEC, TIMEOUT_SEC, Load, assert_rejoins, breaker, ended, fill_disk
from tests.support.delay_proxy import Proxies
from tests.support.service.cluster import PASSWORD, App, Cluster, Node
from tests.support.waiting import wait_for

Change = Callable[[Node], None]


def opened(app: App, node: str, reasons: set[str]) -> None:
    def seen() -> bool:
        shown = breaker(app, node)
        return shown["state"] != "CLOSED" and shown["last_failure"] in reasons

    try:
        wait_for(f"the breaker of {node} is open for {reasons}", seen)
    except AssertionError:
        raise AssertionError(f"wanted {reasons}: {breaker(app, node)}") from None
    assert app.metric(f'circuit_breaker_state{{node="{node}"}}') >= 1


def snapshots_fail(node: Node) -> None:
    """Make Redis refuse writes with MISCONF: a directory named dump.rdb makes its snapshot fail."""
    (node.directory / "data" / "dump.rdb").mkdir()
    node.client().config_set("save", "3600 1")
    node.client().bgsave()
    wait_for("a failed snapshot", lambda: node.client().info("persistence")["rdb_last_bgsave_status"] == "err")


def snapshots_work(node: Node) -> None:
    (node.directory / "data" / "dump.rdb").rmdir()
    node.client().bgsave()
    wait_for("a snapshot", lambda: node.client().info("persistence")["rdb_last_bgsave_status"] == "ok")


def other_password(node: Node) -> None:
    """Change the password and close the open connections, as a restart would."""
    node.client().execute_command("ACL", "SETUSER", "service", "resetpass", ">quite-another-password")
    node.client().execute_command("CLIENT", "KILL", "USER", "service")


def right_password(node: Node) -> None:
    node.client().execute_command("ACL", "SETUSER", "service", "resetpass", f">{PASSWORD}")


def fewer_rights(node: Node) -> None:
    node.client().execute_command("ACL", "SETUSER", "service", "-evalsha")


def all_rights(node: Node) -> None:
    node.client().execute_command("ACL", "SETUSER", "service", "+evalsha")


def killed(node: Node) -> None:
    node.kill()


def started(node: Node) -> None:
    node.start()


FAULTS: dict[str, tuple[Change, Change, set[str]]] = {
    "kill -9": (killed, started, {"connect", "reset"}),
    "SIGSTOP": (lambda n: n.signal(signal.SIGSTOP), lambda n: n.signal(signal.SIGCONT), {"timeout"}),
    "MISCONF": (snapshots_fail, snapshots_work, {"misconf"}),
    "wrong password": (other_password, right_password, {"auth"}),
    "NOPERM": (fewer_rights, all_rights, {"noperm"}),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_one_faulty_node_fails_no_request_and_two_lose_the_quorum(cluster: Cluster, fault: str) -> None:
    begin, end, reasons = FAULTS[fault]
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    begin(cluster.nodes["db_g1"])
    opened(app, "db_g1", reasons)
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}, "one faulty node must not fail any request"
    assert load.slowest < FAST_SEC, "requests must not wait for the faulty node"
    begin(cluster.nodes["db_g2"])
    opened(app, "db_g2", reasons)
    wait_for("refusals", lambda: load.codes["no_quorum"] > 5)
    assert not app.ready()
    count = load.codes["ok"]
    assert app.write("false", "majority").code == "no_quorum"
    assert load.codes["ok"] == count, "no write is acknowledged without a majority"
    for name in ("db_g1", "db_g2"):
        end(cluster.nodes[name])
    wait_for("writes again", lambda: load.codes["ok"] > count + 20)
    assert_rejoins(cluster, app, "db_g1")
    assert_rejoins(cluster, app, "db_g2")
    load.stop()
    assert set(load.codes) <= {"ok", "no_quorum", "outcome_unknown"}
    load.check()
    changes = [e for e in app.entries() if e["event"] == "BREAKER_CHANGE" and e["stream"] == "audit"]
    assert {e["last_failure"] for e in changes if e["new"] == "OPEN"} & reasons


def test_writes_survive_one_node_out_of_memory_but_not_two(cluster: Cluster) -> None:
    """A full node answers queries and refuses stores. At most half its calls fail, so its breaker may stay closed."""
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    cluster.nodes["db_g1"].client().config_set("maxmemory", 1)
    wait_for("noticed", lambda: breaker(app, "db_g1")["last_failure"] == "oom")
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}
    cluster.nodes["db_g2"].client().config_set("maxmemory", 1)
    wait_for("no more writes", lambda: load.codes["no_quorum"] + load.codes["outcome_unknown"] > 5)
    count = load.codes["ok"]
    time.sleep(0.5)
    assert load.codes["ok"] == count
    wait_for("refused before any store", lambda: load.codes["no_quorum"] > 0)
    for name in ("db_g1", "db_g2"):
        cluster.nodes[name].client().config_set("maxmemory", 0)
    wait_for("writes again", lambda: load.codes["ok"] > count + 20)
    assert_rejoins(cluster, app, "db_g1")
    load.stop()
    load.check()


@pytest.mark.long
def test_a_loading_node_opens_its_breaker_and_loses_no_write(cluster: Cluster) -> None:
    """Redis answers LOADING for several seconds while it replays a long AOF."""
    app, node = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC)), cluster.nodes["db_g1"]
    fill = "for i = 1, 100000 do redis.call('HSET', 'cp:old' .. i, 't', '', 'k', 'v', 'v', 'x') end"
    client = node.client()
    client.connection_pool.connection_kwargs["socket_timeout"] = 30
    client.eval(fill, 0)
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    node.kill()
    opened(app, "db_g1", {"connect", "reset"})
    node.extra = ["key-load-delay 50"]  # microseconds per key, to simulate a slow disk
    node.start(wait=False)
    opened(app, "db_g1", {"loading"})
    cluster.nodes["db_g2"].kill()
    wait_for("refused", lambda: load.codes["no_quorum"] > 3)
    assert breaker(app, "db_g1")["last_failure"] == "loading", "the node loaded too quickly: raise the test's delay"
    wait_for("the loaded node is enough", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    cluster.nodes["db_g2"].start()
    assert_rejoins(cluster, app, "db_g1")
    load.stop()
    assert set(load.codes) <= {"ok", "no_quorum", "outcome_unknown"}
    load.check()


@pytest.mark.alone
def test_a_slow_node_does_not_delay_requests(cluster: Cluster, proxies: Proxies) -> None:
    paths = {name: proxies.path(node.port) for name, node in cluster.nodes.items()}
    nodes = ",".join(f"{n}=127.0.0.1:{p.port}" for n, p in paths.items())
    app = cluster.run("serve", "cp", NODES=nodes, NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    paths["db_g1"].delay = 0.8
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 100)
    assert breaker(app, "db_g1")["state"] == "CLOSED", "a slow node must not open its breaker"
    assert load.slowest < 1.4, "a request must return as soon as a quorum has replied"
    paths["db_g1"].delay = 6.0
    opened(app, "db_g1", {"timeout"})
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}
    assert load.slowest < 1.4
    paths["db_g1"].delay = 0.0
    assert_rejoins(cluster, app, "db_g1")
    load.stop()
    load.check()


def test_full_disks_lose_no_acknowledged_write(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app, size=2000)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    fill_disk(cluster.nodes["db_g1"], 50_000)
    wait_for("db_g1 has ended", lambda: ended(cluster.nodes["db_g1"]))
    assert "AOF" in (cluster.nodes["db_g1"].directory / "redis.log").read_text().splitlines()[-1]
    opened(app, "db_g1", {"connect", "reset"})
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}
    for number, name in enumerate(("db_g2", "db_g3")):
        fill_disk(cluster.nodes[name], 40_000 + 1500 * number)
    wait_for("refused", lambda: load.codes["no_quorum"] > 5)
    count = load.codes["ok"]
    wait_for("the last one has ended", lambda: ended(cluster.nodes["db_g2"]) or ended(cluster.nodes["db_g3"]))
    time.sleep(0.3)
    assert load.codes["ok"] == count
    for node in cluster.nodes.values():
        node.kill()
        node.start()  # without the size limit; Redis truncated the partial write before exiting
    wait_for("writes again", lambda: load.codes["ok"] > count + 20)
    for name in cluster.nodes:
        assert_rejoins(cluster, app, name)
    load.stop()
    assert set(load.codes) <= {"ok", "no_quorum", "outcome_unknown"}
    assert len(load.acknowledged) > 60
    load.check()


@pytest.mark.long
def test_a_truncated_log_keeps_the_node_down_and_the_service_up(cluster: Cluster) -> None:
    app, node = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC)), cluster.nodes["db_g1"]
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 50)
    node.kill()
    log = max((node.directory / "data" / "appendonlydir").glob("*.incr.aof"))
    whole = log.read_bytes()
    log.write_bytes(whole[:-7])
    node.start(wait=False)
    assert node.process is not None
    assert node.process.wait(60) != 0, "Redis must refuse to load a truncated AOF"
    opened(app, "db_g1", {"connect", "reset"})
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}
    log.write_bytes(whole)
    node.start()
    assert_rejoins(cluster, app, "db_g1")
    load.stop()
    load.check()


@pytest.mark.parametrize("fault", [*FAULTS, "OOM"])
def test_ap_uses_another_node_while_its_own_is_faulty(cluster: Cluster, fault: str) -> None:
    oom: tuple[Change, Change, set[str]] = (
        lambda n: n.client().config_set("maxmemory", 1),
        lambda n: n.client().config_set("maxmemory", 0),
        {"oom"},
    )
    begin, end, reasons = oom if fault == "OOM" else FAULTS[fault]
    app = cluster.run("serve", "ap", NETWORK_TIMEOUT_SEC="2")
    assert app.write("k", "here").json["acks"] == ["db_g1"]
    begin(cluster.nodes["db_g1"])
    acks: Counter[str] = Counter()
    for number in range(30):
        reply = app.write("k", str(number))
        acks[",".join(reply.json["acks"]) if reply.status == 200 else str(reply.code)] += 1
    wait_for("the class of the failure", lambda: breaker(app, "db_g1")["last_failure"] in reasons)
    allowed = {"db_g2", "db_g3", "outcome_unknown"} if fault in ("kill -9", "SIGSTOP") else {"db_g2", "db_g3"}
    assert set(acks) <= allowed
    assert acks["db_g2"] + acks["db_g3"] >= 20
    assert app.ready()
    end(cluster.nodes["db_g1"])
    wait_for("its own node again", lambda: app.write("k", "home").json.get("acks") == ["db_g1"])


def test_negative_control_a_lost_acknowledged_write_is_detected(cluster: Cluster) -> None:
    """Deletes a key directly on the nodes, to show that ``Load.check`` can fail."""
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    load.stop()
    for node in cluster.nodes.values():
        node.client().delete("cp:load7")
    with pytest.raises((AssertionError, KeyError)):
        load.check()
