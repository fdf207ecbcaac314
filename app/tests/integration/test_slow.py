"""`holdfast slow` beside real nodes, of which one is slow: it is named, whoever looks, and not the network to it."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator

import pytest
from cluster import Cluster, program, wait_for
from lag_proxy import Path as Way
from lag_proxy import Proxies

SECONDS = "--seconds=0.5"


@pytest.fixture
def way(cluster: Cluster) -> Iterator[Way]:
    """To db_g2. It takes connections at once, as a host does whose Redis is slow."""
    proxies = Proxies()
    yield proxies.path(cluster.nodes["db_g2"].port)
    proxies.stop()


def slow(cluster: Cluster, way: Way, *arguments: str, told: str = "", **extra: str) -> str:
    nodes = {name: node.port for name, node in cluster.nodes.items()} | {"db_g2": way.port}
    listed = ",".join(f"{name}=127.0.0.1:{port}" for name, port in nodes.items())
    done = subprocess.run(
        [*program(None), "slow", *arguments],
        env=cluster.env("cp", NODES=listed, **extra),
        input=told,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_the_slow_node_is_named_from_one_host_and_from_all(cluster: Cluster, way: Way) -> None:
    assert "No component visible" in slow(cluster, way, SECONDS)
    way.delay = 0.1
    said = slow(cluster, way, SECONDS)
    assert "The node db_g2 is slow: a small read takes 2" in said
    assert "* node" in said

    looks = {}
    for number in (1, 2, 3):
        containers = f"db_g{number} running x\napp_replicate exited x\n"
        looks[f"a{number}"] = json.loads(slow(cluster, way, "--json", SECONDS, HOLDFAST_CONTAINERS=containers))
        assert looks[f"a{number}"]["states"] == {f"db_g{number}": "votes", "app_replicate": "stopped"}
    said = slow(cluster, way, "--of-hosts", told=json.dumps({"hosts": looks}))
    assert "runbooks/find_slow.yml -i inventories/<env> -e out=a2/db_g2 " in said
    plan = json.loads(slow(cluster, way, "--of-hosts", "--out=a2/db_g2", told=json.dumps({"hosts": looks})))
    assert plan == {"host": "a2", "nodes": ["db_g2"], "replicas": []}


def test_a_replica_is_measured_by_what_it_answers_meanwhile(cluster: Cluster, way: Way) -> None:
    app = cluster.run("serve")
    wait_for("serves", app.ready)
    url = f"--replica=app_cp_1=http://127.0.0.1:{app.port}"
    given = {"HOLDFAST_CONTAINERS": "app_cp_1 running x\n"}
    asked = 0

    def answered() -> dict[str, float]:
        """Whoever starts first: the look is repeated until it saw requests."""
        nonlocal asked
        command = [*program(None), "slow", "--json", SECONDS, url]
        with subprocess.Popen(command, env=cluster.env("cp", **given), stdout=subprocess.PIPE, text=True) as looking:
            while looking.poll() is None:
                assert app.read("k").status == 404
                asked += 1
            assert looking.stdout is not None
            figures: dict[str, float] = json.load(looking.stdout)["replicas"]["app_cp_1"]
        return figures if figures["requests"] else {}

    figures = wait_for("a look that saw requests", answered)
    assert figures["requests"] <= asked
    assert 0 < figures["p50"] <= figures["p99"]
    assert figures["running"] >= 0
    said = slow(cluster, way, SECONDS, f"--replica=app_cp_1=http://127.0.0.1:{way.target}", **given)
    assert "no metrics" in said


def test_a_node_that_does_not_answer_is_no_slow_one(cluster: Cluster, way: Way) -> None:
    cluster.nodes["db_g3"].kill()
    said = slow(cluster, way, SECONDS)
    [row] = [line for line in said.splitlines() if line.split()[:2] == ["node", "db_g3"]]
    assert row.endswith("not measured  not responding")
