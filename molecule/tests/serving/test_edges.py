"""The edges, tested as a client."""

import socket
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from tests.support.lab.clients import wait_until_local
from tests.support.waiting import last_answer


def test_every_zone_is_ready(lab, edge, mode):
    response = last_answer(
        30, lambda: lab.client(None).get(f"{edge[mode]}/health", timeout=5), lambda a: a.status_code == 200
    )
    assert response.status_code == 200, response.text


def test_write_in_one_zone_is_read_in_all(lab, edge, mode):
    key, value = f"test/{uuid.uuid4()}", str(uuid.uuid4())
    path = requests.utils.quote(key, safe="")
    written = lab.client().post(f"{edge[mode]}/write/{path}", data=value, timeout=5)
    assert written.status_code == 200, written.text
    assert written.json()["status"] == "SUCCESS" and written.json()["mode"] == mode and written.json()["key"] == key
    assert len(written.json()["acks"]) >= (2 if mode == "cp" else 1)
    for other in lab.edges:
        read = lambda other=other: lab.client("read").get(f"{other[mode]}/read/{path}", timeout=5)  # noqa: E731
        response = read() if mode == "cp" else last_answer(10, read, lambda a: a.status_code == 200)
        assert response.status_code == 200 and response.json()["value"] == value, response.text


def test_deleted_key_is_gone_in_all_zones(lab, edge, mode):
    key = f"test-{uuid.uuid4()}"
    assert lab.client().post(f"{edge[mode]}/write/{key}/x", timeout=5).status_code == 200
    assert lab.client().delete(f"{edge[mode]}/write/{key}", timeout=5).status_code == 200
    for other in lab.edges:
        read = lambda other=other: lab.client("read").get(f"{other[mode]}/read/{key}", timeout=5)  # noqa: E731
        response = read() if mode == "cp" else last_answer(10, read, lambda a: a.status_code == 404)
        assert response.status_code == 404 and response.json()["error"]["code"] == "not_found"


def test_a_forwarded_path_does_not_lead_to_internal_pages(lab, edge, mode):
    """The edge forwards /write/../metrics as a write path, so the service must not normalize it to /metrics.

    The test sends raw bytes, because a client library would normalize the path first.
    """
    path = "/write/../metrics"
    host, port = edge[mode].removeprefix("https://").split(":")
    with lab.tls_context().wrap_socket(
        socket.create_connection((host, int(port)), timeout=5), server_hostname=host
    ) as link:
        link.sendall(
            (
                f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
                f"Authorization: Bearer {lab.token('admin')}\r\n\r\n"
            ).encode()
        )
        response = b""
        while chunk := link.recv(65536):
            response += chunk
    assert response.split()[1] in (b"404", b"400", b"405"), response[:200]
    assert b"app_requests_total" not in response and b'"nodes"' not in response


@pytest.mark.parametrize(
    ("role", "method", "status", "code"),
    [(None, "get", 401, "unauthorized"), (None, "post", 401, "unauthorized"), ("read", "post", 403, "forbidden")],
)
def test_missing_or_insufficient_token_is_rejected(lab, edge, mode, role, method, status, code):
    verb = "write" if method == "post" else "read"
    response = lab.client(role).request(
        method, f"{edge[mode]}/{verb}/key", data="x" if method == "post" else None, timeout=5
    )
    assert (response.status_code, response.json()["error"]["code"]) == (status, code)


@pytest.mark.first_is_enough
def test_edge_finds_a_recreated_app_instance(lab, mode):
    """A recreated container gets a new address.

    The zone's other instance serves requests until the new container is ready.
    """
    edge, host = lab.edges[0], lab.host(lab.serving[0])
    recreate = f"cd /opt/holdfast && docker compose up -d --no-deps --force-recreate --pull never app_{mode}_1"

    def answering() -> str:
        response = lab.client("read").get(f"{edge[mode]}/read/nothing-{uuid.uuid4()}", timeout=5)
        assert response.status_code == 404, response.text
        return response.cookies.get("HOLDFAST_REPLICA", "")

    with ThreadPoolExecutor() as pool:
        recreated = pool.submit(host.check_output, recreate)
        last_answer(120, answering, lambda _: recreated.done())
    recreated.result()
    wait_until_local(lab, edge, mode)
    for replica in (f"{edge['zone']}-{mode}-{number}" for number in (1, 2)):
        assert last_answer(45, answering, replica.__eq__) == replica
