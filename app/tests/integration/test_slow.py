"""`holdfast slow` on real nodes: from any host, it blames the slow node rather than the network path to it."""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Iterator

import pytest

from tests.support.delay_proxy import NetworkPath, Proxies
from tests.support.service.cluster import Cluster, program
from tests.support.waiting import wait_for

SECONDS = "--seconds=0.5"


@pytest.fixture
def proxy(cluster: Cluster) -> Iterator[NetworkPath]:
    """A proxy to db_g2. It accepts connections immediately, like a host whose Redis is slow."""
    proxies = Proxies()
    yield proxies.path(cluster.nodes["db_g2"].port)
    proxies.stop()


def slow(cluster: Cluster, proxy: NetworkPath, *arguments: str, stdin: str = "", **extra: str) -> str:
    nodes = {name: node.port for name, node in cluster.nodes.items()} | {"db_g2": proxy.port}
    listed = ",".join(f"{name}=127.0.0.1:{port}" for name, port in nodes.items())
    done = subprocess.run(
        [*program(None), "slow", *arguments],
        env=cluster.env("cp", NODES=listed, **extra),
        input=stdin,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_the_slow_node_is_named_from_one_host_and_from_all(cluster: Cluster, proxy: NetworkPath) -> None:
    assert "No component visible" in slow(cluster, proxy, SECONDS)
    proxy.delay = 0.1
    output = slow(cluster, proxy, SECONDS)
    assert "The node db_g2 is slow: a small read takes 2" in output
    assert "* node" in output

    samples = {}
    for number in (1, 2, 3):
        containers = f"db_g{number} running x\napp_replicate exited x\n"
        samples[f"a{number}"] = json.loads(slow(cluster, proxy, "--json", SECONDS, HOLDFAST_CONTAINERS=containers))
        assert samples[f"a{number}"]["states"] == {f"db_g{number}": "votes", "app_replicate": "stopped"}
    output = slow(cluster, proxy, "--of-hosts", stdin=json.dumps({"hosts": samples}))
    assert "runbooks/find_slow.yml -i inventories/<env> -e out=a2/db_g2 " in output
    plan = json.loads(slow(cluster, proxy, "--of-hosts", "--out=a2/db_g2", stdin=json.dumps({"hosts": samples})))
    assert plan == {"host": "a2", "nodes": ["db_g2"], "replicas": []}


def test_an_app_instance_is_measured_by_the_requests_it_serves_during_the_run(
    cluster: Cluster, proxy: NetworkPath
) -> None:
    app = cluster.run("serve")
    wait_for("serves", app.ready)
    url = f"--replica=app_cp_1=http://127.0.0.1:{app.port}"
    given = {"HOLDFAST_CONTAINERS": "app_cp_1 running x\n"}
    sent = 0

    def answered() -> dict[str, float]:
        """Send requests while `holdfast slow` runs. Return its figures, or {} if it saw none of the requests."""
        nonlocal sent
        command = [*program(None), "slow", "--json", SECONDS, url]
        with subprocess.Popen(command, env=cluster.env("cp", **given), stdout=subprocess.PIPE, text=True) as process:
            while process.poll() is None:
                assert app.read("k").status == 404
                sent += 1
            assert process.stdout is not None
            figures: dict[str, float] = json.load(process.stdout)["replicas"]["app_cp_1"]
        return figures if figures["requests"] else {}

    figures = wait_for("a measurement that saw requests", answered)
    assert figures["requests"] <= sent
    assert 0 < figures["p50"] <= figures["p99"]
    assert figures["running"] >= 0
    output = slow(cluster, proxy, SECONDS, f"--replica=app_cp_1=http://127.0.0.1:{proxy.target}", **given)
    assert "no metrics" in output


def test_a_dead_node_is_reported_as_not_responding(cluster: Cluster, proxy: NetworkPath) -> None:
    cluster.nodes["db_g3"].kill()
    output = slow(cluster, proxy, SECONDS)
    [row] = [line for line in output.splitlines() if line.split()[:2] == ["node", "db_g3"]]
    assert row.endswith("not measured  not responding")


def test_a_hung_node_is_reported_as_slow(cluster: Cluster, proxy: NetworkPath) -> None:
    cluster.nodes["db_g3"].signal(signal.SIGSTOP)
    try:
        assert "The node db_g3 is slow" in slow(cluster, proxy, SECONDS)
    finally:
        cluster.nodes["db_g3"].signal(signal.SIGCONT)
