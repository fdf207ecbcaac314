"""The live service against its own /openapi.json, by schemathesis: valid and invalid requests made from the contract.

Every answer must have a documented status, body, content type and headers; what the contract allows must be accepted,
what it forbids refused. A healthy service answers no 5xx at all, one without a majority only those of the contract.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from cluster import TOKENS, App, Cluster, wait_for

SEED = "1"  # fixed for repeatability; change it to explore
#: The defaults, and 412: a valid condition may be false.
CONFIG = """[checks.positive_data_acceptance]
expected-statuses = ["2xx", "3xx", "401", "403", "404", "409", "412", "429", "5xx"]
"""


def schemathesis(where: str, directory: Path, examples: int, *more: str) -> tuple[int, int, str]:
    """Run schemathesis and return (exit code, number of requests, output).

    ``examples`` is per operation, on top of the coverage phase. The token is not an admin, so no breaker is forced.
    """
    command = [
        *(sys.executable, "-m", "schemathesis.cli", "run", where),
        *("-H", f"Authorization: Bearer {TOKENS['writer']}"),
        *("--seed", SEED, "-n", str(examples), "--no-shrink", "--phases", "examples,coverage,fuzzing"),
        *("--checks", "all", "--suppress-health-check", "too_slow", *more),
    ]
    (directory / "schemathesis.toml").write_text(CONFIG)
    env = os.environ | {"SCHEMATHESIS_HOOKS": "conformance_hooks", "PYTHONPATH": str(Path(__file__).parent)}
    done = subprocess.run(command, cwd=directory, env=env, capture_output=True, text=True, timeout=600)
    made = re.search(r"(\d+) generated", done.stdout)
    return done.returncode, int(made[1]) if made else 0, done.stdout + done.stderr


def assert_unharmed(app: App) -> None:
    assert app.process.poll() is None
    broken = [e for e in app.entries() if e["event"] in ("UNEXPECTED_ERROR", "SERVER_ERROR", "LINK_ERROR")]
    assert not broken


@pytest.fixture(scope="module")
def indexed(shared: Cluster) -> None:
    for node in shared.nodes:
        shared.run("replicate", "ap", node, DATA_FORMAT="2")


@pytest.mark.usefixtures("indexed")
@pytest.mark.parametrize(
    ("examples", "requests", "data_format"),
    [
        (20, 100, "2"),
        pytest.param(60, 200, "2", marks=pytest.mark.long),
        pytest.param(20, 100, "1", marks=pytest.mark.long),
    ],
)
@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_a_healthy_service_keeps_its_contract(
    shared: Cluster, tmp_path: Path, mode: str, examples: int, requests: int, data_format: str
) -> None:
    # A long timeout, because any 5xx fails this test, even on a busy machine.
    app = shared.run("serve", mode, RATE_LIMITS="unlimited", NETWORK_TIMEOUT_SEC="10", DATA_FORMAT=data_format)
    wait_for("the index is built", lambda: data_format == "1" or app.request("GET", "/v1/kv").status == 200)
    code, made, output = schemathesis(f"http://127.0.0.1:{app.port}/openapi.json", tmp_path, examples)
    assert code == 0, output
    assert made > requests, output
    assert_unharmed(app)


@pytest.mark.parametrize("mode", ["cp", pytest.param("ap", marks=pytest.mark.long)])
def test_a_service_without_nodes_answers_only_errors_of_the_contract(
    cluster: Cluster, tmp_path: Path, mode: str
) -> None:
    app = cluster.run("serve", mode, RATE_LIMITS="unlimited")
    for node in cluster.nodes.values():
        node.kill()
    wait_for("not ready", lambda: not app.ready())
    wait_for("refused at once", lambda: app.write("k", "v").seconds < 0.2)
    where = f"http://127.0.0.1:{app.port}/openapi.json"
    # Documented 5xx responses are expected here, and no request can succeed.
    off = ("--exclude-checks", "not_a_server_error,positive_data_acceptance")
    code, made, output = schemathesis(where, tmp_path, 20, *off)
    assert code == 0, output
    assert made > 100, output
    assert_unharmed(app)
    assert app.metric(f'app_requests_total{{mode="{mode}",operation="write",status="success"}}') == 0


@pytest.mark.parametrize(
    "lie", ["body", *(pytest.param(lie, marks=pytest.mark.long) for lie in ("status", "acceptance"))]
)
def test_negative_control_a_contract_that_is_not_kept_is_noticed(shared: Cluster, tmp_path: Path, lie: str) -> None:
    app = shared.run("serve", "cp", RATE_LIMITS="unlimited")
    spec = app.request("GET", "/openapi.json").json
    if lie == "body":
        spec["components"]["schemas"]["Written"]["required"].append("colour")
    elif lie == "status":
        for operation in spec["paths"]["/read/{key}"].values():
            del operation["responses"]["404"]
    else:
        spec["paths"]["/read/{key}"]["get"]["parameters"][0]["schema"] = {"type": "string", "pattern": "^\\u0007+$"}
    (tmp_path / "lie.json").write_text(json.dumps(spec))
    lied_about = ("--include-path-regex", "^/(read|write)/")
    code, _made, output = schemathesis("lie.json", tmp_path, 5, "--url", f"http://127.0.0.1:{app.port}", *lied_about)
    assert code == 1, output
    assert "FAILURES" in output
