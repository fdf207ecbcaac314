"""The process as a whole: drain on SIGTERM, TLS with client certificates, refusal to start, memory."""

from __future__ import annotations

import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support.local_servers import free_port
from tests.support.service.cluster import Cluster, Tls
from tests.support.service.pki import authority, certificate
from tests.support.waiting import wait_for


def test_sigterm_fails_readiness_but_keeps_serving_while_draining(shared: Cluster) -> None:
    app = shared.run("serve", "cp", DRAIN_SEC="4")
    assert app.ready()
    started = time.monotonic()
    app.process.send_signal(signal.SIGTERM)
    wait_for("not ready", lambda: not app.ready(), 2)
    health = app.request("GET", "/health", token=None)
    assert (health.status, health.json["reason"]) == (503, "draining")
    served = 0
    while time.monotonic() - started < 2.5 and served < 50:
        assert app.write("k", "while draining").status == 200
        served += 1
    assert served > 10
    assert app.process.wait(timeout=60) == 0
    assert 4 <= time.monotonic() - started < 16


def test_sigterm_lets_a_running_request_finish(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC="20", CIRCUIT_BREAKER_THRESHOLD="1000")
    app.write("k", "1")
    for name in ("db_g1", "db_g2"):
        cluster.nodes[name].signal(signal.SIGSTOP)
    with ThreadPoolExecutor(1) as pool, cluster.nodes["db_g3"].client().monitor() as monitor:
        waiting = pool.submit(app.write, "k", "2")
        while "cp:k" not in monitor.next_command()["command"]:
            assert not waiting.done()
        app.process.send_signal(signal.SIGTERM)
        time.sleep(0.5)
        for name in ("db_g1", "db_g2"):
            cluster.nodes[name].signal(signal.SIGCONT)
        assert waiting.result().status == 200
    assert app.process.wait(timeout=60) == 0


@pytest.mark.parametrize(("name", "value"), [("APP_MODE", "xy"), ("NODES", ""), ("LOCAL_NODE", "db_g7")])
def test_serve_refuses_bad_settings_with_one_line(shared: Cluster, name: str, value: str) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "holdfast", "serve"],
        env=shared.env("ap") | {name: value},
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 2
    assert name in done.stderr
    assert done.stderr.count("\n") == 1


def refused_start(command: str, env: dict[str, str]) -> str:
    """Assert that the command refuses to start, and return its one-line error."""
    done = subprocess.run(
        [sys.executable, "-m", "holdfast", command], env=env, capture_output=True, text=True, timeout=90
    )
    assert done.returncode == 2, done.stderr
    assert done.stderr.count("\n") == 1, done.stderr
    return done.stderr


@pytest.mark.parametrize("name", ["secret_key", "redis_password", "api_tokens"])
@pytest.mark.parametrize(
    ("content", "what"), [(None, "missing"), ("", "empty"), ("changeme", "placeholder"), ("ab", "")]
)
def test_serve_refuses_a_bad_secret(shared: Cluster, tmp_path: Path, name: str, content: str | None, what: str) -> None:
    secrets = tmp_path / "secrets"
    shutil.copytree(shared.secrets, secrets)
    (secrets / name).unlink()
    if content is not None:
        (secrets / name).write_text(content)
    output = refused_start("serve", shared.env("cp") | {"SECRETS_DIR": str(secrets)})
    assert f"secret {name}" in output
    assert what in output


@pytest.mark.parametrize("command", ["serve", "replicate"])
def test_two_names_of_one_server_are_refused(shared: Cluster, command: str) -> None:
    """The two addresses differ, so only Redis's run_id reveals that they are the same server."""
    ports = [node.port for node in shared.nodes.values()]
    nodes = f"db_g1=127.0.0.1:{ports[0]},db_g2=localhost:{ports[0]},db_g3=127.0.0.1:{ports[2]}"
    output = refused_start(command, shared.env("ap") | {"NODES": nodes})
    assert "db_g1" in output
    assert "db_g2" in output
    assert "same server" in output
    nodes = f"db_g1=127.0.0.1:{ports[0]},db_g2=127.0.0.1:{ports[0]}"
    assert "the same address" in refused_start(command, shared.env("ap") | {"NODES": nodes})


def test_startup_fails_if_no_node_responds(shared: Cluster) -> None:
    ports = [free_port() for _ in range(3)]
    nodes = ",".join(f"db_g{i}=127.0.0.1:{p}" for i, p in enumerate(ports, 1))
    names = "db_g1=nowhere.invalid:6379,db_g2=nowhere.invalid:6380,db_g3=nowhere.invalid:6381"
    envs = [shared.env("cp") | {"NODES": given} for given in (nodes, names)]
    with ThreadPoolExecutor() as both:  # in parallel, since each waits for a timeout
        output, of_names = both.map(lambda env: refused_start("serve", env), envs)
    assert "NODES: no node responded" in output
    for i, port in enumerate(ports, 1):
        assert f"db_g{i} at 127.0.0.1:{port}" in output
    assert "db_g3 at nowhere.invalid:6381" in of_names


def test_unreachable_nodes_do_not_prevent_startup(cluster: Cluster) -> None:
    cluster.nodes["db_g2"].kill()
    cluster.nodes["db_g3"].kill()
    app = cluster.run("serve", "cp")
    assert app.read("k").code == "no_quorum"
    unreachable = [e["node"] for e in app.entries() if e["event"] == "NODE_AWAY_AT_START"]
    assert set(unreachable) == {"db_g2", "db_g3"}
    cluster.nodes["db_g2"].start()
    wait_for("serves", lambda: app.write("k", "v").status == 200)


def test_a_worker_uses_under_100_mib(shared: Cluster) -> None:
    app = shared.run("serve", "cp")
    for i in range(200):
        app.write(f"m{i}", "x" * 1000)
    children = subprocess.run(["ps", "-o", "rss=", "--ppid", str(app.process.pid)], capture_output=True, text=True)
    assert 0 < int(children.stdout.split()[0]) < 100 * 1024


@pytest.fixture
def pki(tmp_path: Path) -> Path:
    root = tmp_path / "pki"
    root.mkdir()
    return root


@pytest.fixture
def tls_cluster(tmp_path: Path, pki: Path) -> Iterator[Cluster]:
    ca = authority(pki, "ca")
    cert, key = certificate(pki, ca, "node", "IP:127.0.0.1,DNS:localhost")
    root = tmp_path / "cluster"
    root.mkdir()
    with Cluster(root, Tls(ca.with_suffix(".crt"), cert, key)) as cluster:
        yield cluster


def test_mutual_tls_works_and_rejects_another_ca(tls_cluster: Cluster, pki: Path) -> None:
    cp, ap = tls_cluster.run("serve", "cp"), tls_cluster.run("serve", "ap")
    assert cp.write("k", "over tls").status == 200
    assert cp.read("k").json["value"] == "over tls"
    assert ap.write("k", "over tls").status == 200
    # Connections fail if the client's certificate is from another CA, or if the client trusts only another CA.
    other = authority(pki, "other")
    cert, key = certificate(pki, other, "stranger", "IP:127.0.0.1")
    code, report = tls_cluster.bootstrap(REDIS_TLS_CERT_FILE=str(cert), REDIS_TLS_KEY_FILE=str(key))
    assert (code, report["changed"]) == (3, False)
    code, report = tls_cluster.bootstrap(REDIS_TLS_CA_FILE=str(other.with_suffix(".crt")))
    assert (code, report["changed"]) == (3, False)


def test_the_host_name_is_checked(tls_cluster: Cluster) -> None:
    ports = {n: node.port for n, node in tls_cluster.nodes.items()}
    nodes = ",".join(f"{n}=127.0.0.2:{port}" for n, port in ports.items())
    code, _report = tls_cluster.bootstrap(NODES=nodes)
    assert code == 3
