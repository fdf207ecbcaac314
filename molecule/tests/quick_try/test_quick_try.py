"""The Compose quick start. It listens only on loopback, so the tests run curl on the host where it is installed."""

import json

import pytest

from tests.support.waiting import last_answer

PORTS = {"cp": 5001, "ap": 5002}


@pytest.fixture(scope="module")
def ops(lab):
    return lab.host("lab-ops1")


def curl(ops, token: str, arguments: str) -> tuple[int, dict]:
    header = f"Authorization: Bearer $(sed -n 's/^{token}=//p' /srv/try/app/.env)"
    body, status = ops.check_output(f"curl -sS -m 10 -w '\\n%{{http_code}}' -H \"{header}\" {arguments}").rsplit(
        "\n", 1
    )
    return int(status), json.loads(body)


def test_write_token_writes_and_read_token_only_reads(ops, mode):
    base = f"http://127.0.0.1:{PORTS[mode]}"
    status, response = curl(ops, "WRITE_TOKEN", f"-d hello {base}/write/greeting")
    assert status == 200 and response["mode"] == mode, response
    status, response = curl(ops, "READ_TOKEN", f"{base}/read/greeting")
    assert (status, response["value"]) == (200, "hello"), response
    status, response = curl(ops, "READ_TOKEN", f"-d no {base}/write/greeting")
    assert (status, response["error"]["code"]) == (403, "forbidden")


def test_expiry_works_without_a_format_switch(ops, mode):
    status, response = curl(ops, "WRITE_TOKEN", f"-X PUT -d hello 'http://127.0.0.1:{PORTS[mode]}/v1/kv/brief?ttl=60'")
    assert status == 200 and response["expires"], response


def test_metrics_are_served_without_a_token(ops, mode):
    assert "app_requests_total" in ops.check_output(f"curl -sS http://127.0.0.1:{PORTS[mode]}/metrics")


def test_containers_have_short_names(ops, mode):
    ops.check_output(f"docker logs app_{mode}")


def test_published_on_loopback_only(ops):
    listening = ops.check_output("ss -Hltn")
    for port in PORTS.values():
        assert f"127.0.0.1:{port}" in listening and f"0.0.0.0:{port}" not in listening and f"*:{port}" not in listening


def test_cp_tolerates_one_lost_node_and_refuses_writes_with_two(ops):
    base = "http://127.0.0.1:5001"
    compose = "docker compose --project-directory /srv/try/app"
    try:
        ops.check_output("docker kill db_g2")
        status, response = curl(ops, "WRITE_TOKEN", f"-d one {base}/write/loss")
        assert status == 200, response
        ops.check_output("docker kill db_g3")
        status, response = curl(ops, "WRITE_TOKEN", f"-d two {base}/write/loss")
        assert status == 503 and response["error"]["code"] == "no_quorum", response
    finally:
        ops.check_output(f"{compose} up -d --no-build --wait --wait-timeout 60")
    # Both nodes' circuit breakers stay open for two more seconds.
    result = last_answer(60, lambda: curl(ops, "READ_TOKEN", f"{base}/read/loss"), lambda got: got[0] == 200, pause=0.5)
    assert result[0] == 200 and result[1]["value"] == "one", result
