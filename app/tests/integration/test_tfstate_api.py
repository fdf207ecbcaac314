"""/v1/tfstate on the real server. tests/restores/test_tfstate_clients.py runs the real clients."""

import base64
import hashlib
import json
import os
import re
import socket
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support.service.cluster import TOKENS, USUAL
from tests.support.service.states import encrypted, state, typical
from tests.support.waiting import wait_for

ON = {"DATA_FORMAT": "2", "TFSTATE": "on", "NETWORK_TIMEOUT_SEC": "10"}
KIB, MIB = 1 << 10, 1 << 20
EMPTY_MD5, JSON = {"Content-MD5": "1B2M2Y8AsgTpgAmY7PhCfg=="}, {"Content-Type": "application/json"}
GO = {"User-Agent": "Go-http-client/1.1"}


def lock(name, **more):
    return json.dumps({"ID": name, "Who": "zoë@laptop", **more}).encode()


def basic(token):
    return {"Authorization": "Basic " + base64.b64encode(f"any:{TOKENS.get(token, token)}".encode()).decode()}


class Backend:
    """A client for the state under a new key. It asserts that /openapi.json lists each response's status."""

    def __init__(self, app):
        self.app, self.key = app, f"infra/{uuid.uuid4()}"
        self.spec = app.request("GET", "/openapi.json").json["paths"].get("/v1/tfstate/{key}", {})

    def __call__(self, method, body=None, query="", token="boss", headers=None):
        reply = self.app.request(method, f"/v1/tfstate/{self.key}{query}", body, None, basic(token) | (headers or {}))
        if self.spec and reply.status != 405:
            assert str(reply.status) in self.spec[("x-" * ("LOCK" in method)) + method.lower()]["responses"]
        return reply

    def version(self):
        return self.app.kv("HEAD", self.key).headers["ETag"]


@pytest.fixture(scope="module")
def app(shared):
    path = shared.secrets / "api_tokens"
    other = {"name": "other", "role": "write", "sha256": hashlib.sha256(b"other").hexdigest(), "prefixes": ["other/"]}
    path.write_text(json.dumps([*json.loads(path.read_text()), other]))
    return shared.run("serve", "cp", **ON)


@pytest.fixture
def backend(app):
    return Backend(app)


@pytest.fixture
def held(backend):
    assert backend("LOCK", lock("a")).status == backend("POST", state(5), "?ID=a").status == 200
    return backend


def test_every_step_can_be_repeated_and_is_audited(backend):
    assert backend.spec
    for step in (("LOCK", lock("a")), ("POST", state(), "?ID=a"), ("UNLOCK", lock("a"))):
        assert backend(*step).status == backend(*step).status == 200
    assert backend("GET", token="reader").body == state()
    assert backend("DELETE").status == backend("DELETE").status == backend("UNLOCK").status == 200

    def audited():
        return [entry["operation"] for entry in backend.app.entries() if entry.get("key") == backend.key]

    wait_for("the audit lines", lambda: len(audited()) == 10)
    assert list(dict.fromkeys(audited())) == ["lock", "write", "unlock", "read", "delete", "force_unlock"]


def test_locking_creates_no_state_and_unlocking_leaves_no_key_behind(backend):
    assert backend("LOCK", lock("a")).status == 200
    assert backend("GET").status == 404
    assert backend("LOCK", lock("b")).json.items() >= json.loads(lock("a")).items()
    assert backend("UNLOCK", lock("a")).status == 200
    assert backend.version() is None


def test_a_former_lock_holder_cannot_save_the_state(held):
    assert held("UNLOCK").status == 200
    assert held("POST", state(6), "?ID=a").status == 409
    assert held("LOCK", lock("b")).status == held("POST", state(2), "?ID=b").status == 200
    assert held("POST", state(6), "?ID=a").status == 409
    assert held("GET").body == state(2)


def test_only_one_of_several_concurrent_clients_gets_the_lock(backend):
    with ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(lambda name: backend("LOCK", lock(name)).status, "abcdefgh")) == [200] + [423] * 7


@pytest.mark.parametrize("method", ["PUT", "PATCH"])
def test_other_update_methods_save_the_state(held, method):
    assert held(method, state(6), "?ID=b").status == 409
    assert held(method, state(6), "?ID=a").status == 200
    assert held("GET").body == state(6)


@pytest.mark.parametrize("suffix", ["", "/unlock"])
@pytest.mark.parametrize("method", ["UNLOCK", "DELETE", "POST"])
def test_other_unlock_methods_and_addresses_release_the_lock(held, method, suffix):
    assert held(method, lock("a"), suffix).json["key"] == held.key
    assert held("LOCK", lock("b")).status == 200
    assert held("GET").body == state(5)


def test_terraforms_force_unlock_through_delete_never_deletes_the_state(held):
    for _ in range(2):
        assert held("DELETE", headers=EMPTY_MD5 | JSON | GO).status == 200
    assert held("GET").body == state(5)


@pytest.mark.parametrize("headers", [EMPTY_MD5, EMPTY_MD5 | JSON, EMPTY_MD5 | GO, JSON | GO])
def test_a_scripts_delete_respects_the_lock_and_deletes_the_state(held, headers):
    assert held("DELETE", headers=headers).status == 409
    assert held("UNLOCK", lock("a")).status == held("DELETE", headers=headers).status == 200
    assert held("GET").status == 404


@pytest.mark.parametrize("suffix", ["/lock", ".lock", "-locks", "/"])
def test_a_new_state_can_have_a_key_like_a_lock_address(held, suffix):
    before = held.version()
    assert held("LOCK", lock("b"), suffix).status == 200
    assert held("POST", state(6), "?ID=b").status == 409
    assert held("POST", state(1), f"{suffix}?ID=b").status == held("UNLOCK", lock("b"), suffix).status == 200
    assert (held("GET", None, suffix).body, held.version()) == (state(1), before)


@pytest.mark.parametrize(("locks", "unlocks"), [("/lock", "/lock"), ("/lock", "/unlock"), ("-lock", "")])
def test_a_run_with_a_separate_lock_address_can_save_only_while_it_holds_that_lock(backend, locks, unlocks):
    assert backend("LOCK", lock("a"), locks).status == 200
    assert backend("LOCK", lock("b"), locks).status == 423
    assert backend("POST", state(1), "?ID=b").status == 409
    assert backend("POST", state(1), "?ID=a").status == backend("UNLOCK", lock("a"), unlocks).status == 200
    assert backend("POST", state(2), "?ID=a").status == 409


def test_a_state_whose_key_ends_in_lock_is_independent_of_its_neighbour(held):
    before = held.version()
    assert held("POST", state(1), "/lock").status == held("LOCK", lock("b"), "/lock").status == 200
    assert held("POST", state(2), "/lock?ID=b").status == 200
    assert held("UNLOCK", None, "/lock").status == held("UNLOCK", None, "/lock").status == 200
    assert (held("GET", None, "/lock").body, held.version()) == (state(2), before)


def test_an_unlock_address_reaches_no_key_outside_the_tokens_prefix(backend):
    backend.key = "other"
    assert backend("LOCK", lock("a")).status == 200
    assert backend("UNLOCK", None, "/unlock", "other").status == 403


SAVE = ("POST", state(6), "?ID=a")
BAD = {
    "wrong token": (401, *SAVE, "wrong"),
    "malformed credentials": (401, *SAVE, "", {"Authorization": "Basic é"}),
    "read token": (403, "UNLOCK", None, "", "reader"),
    "other prefix": (403, "GET", None, "", "other"),
    "wrong ID": (409, "POST", state(6), "?ID=b"),
    "no ID": (409, "POST", state(6)),
    "late save": (409, "POST", state(4), "?ID=a"),
    "repeated unlock by the previous holder": (200, "UNLOCK", lock("b")),
    "force-unlock with a wrong ID": (409, "UNLOCK", lock("b", Who="")),
    "unlock with the ID in the query": (400, "UNLOCK", None, "?ID=b"),
    "delete": (409, "DELETE"),
    "no lock data": (400, "LOCK"),
    **{f"lock data {n}": (400, "UNLOCK", body) for n, body in enumerate((b" ", b"{}", b"[]", b"\xff", b"[" * 3000))},
    "numeric ID": (400, "LOCK", lock(1)),
    "malformed time": (400, "LOCK", lock("a", Created="today")),
    "long lock data": (400, "LOCK", lock("a", Info="x" * 9000)),
    "lock_method POST": (400, "POST", lock("b")),
    "lock_method PUT": (400, "PUT", lock("b")),
    "delete with a body": (400, "DELETE", state()),
    "empty state": (400, "POST", b"", "?ID=a"),
    "truncated file": (400, "POST", state(6)[:-1], "?ID=a"),
    "checksum": (400, *SAVE, "boss", EMPTY_MD5),
    "condition": (400, *SAVE, "boss", {"If-None-Match": "*"}),
}


@pytest.mark.parametrize("case", BAD)
def test_bad_input_changes_nothing(held, case):
    (status, *request), before = BAD[case], held.version()
    assert held(*request).status == status
    assert held.version() == before


@pytest.mark.parametrize("framing", ["Content-Length: 900", "Transfer-Encoding: chunked"])
@pytest.mark.parametrize(("method", "body", "query"), [SAVE, ("UNLOCK", b"", "")])
def test_a_body_that_is_cut_off_changes_nothing(held, method, body, query, framing):
    before = held.version()
    head = f"{method} /v1/tfstate/{held.key}{query} HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer {TOKENS['boss']}\r\n"
    with socket.create_connection(("127.0.0.1", held.app.port), 30) as client:
        client.sendall(f"{head}{framing}\r\n\r\n".encode() + b"fff\r\n" * ("chunked" in framing) + body)
        client.shutdown(socket.SHUT_WR)
        assert client.recv(12) == b"HTTP/1.1 400"
    assert held.version() == before


@pytest.mark.parametrize("value", [b"", state(), b"\xffholdfast-tfstate 1\n{}\n"])
def test_a_key_that_holds_something_else_is_left_alone(backend, value):
    backend.app.kv("PUT", backend.key, value)
    for request in (["GET"], ["LOCK", lock("a")], ["POST", state()], ["UNLOCK"], ["DELETE"]):
        assert backend(*request).code == "bad_value"
    assert backend.app.kv("GET", backend.key).body == value


def test_other_routes_take_no_basic_authentication(app):
    assert app.kv("GET", "k", token=None, headers=basic("boss")).status == 401


def test_clients_waiting_for_the_lock_cannot_use_up_the_holders_rate_limit(held):
    wait_for("the limit", lambda: held("LOCK", lock("b"), token="slow").status == 429)
    assert held(*SAVE, token="slow").status == 200


def test_a_typical_state_of_10_mb_can_be_saved_and_locked(backend):
    large = typical(10_000_000)
    assert backend("POST", large).status == backend("LOCK", lock("a")).status == 200
    assert backend("GET").body == large


def test_reads_of_a_large_state_wait_for_each_other(backend):
    # Only one fits the transfers budget, and the random part makes it draw on the work budget too.
    large = state(padding=os.urandom(30 * KIB).hex() + " " * 14 * MIB)
    assert backend("POST", large).status == 200
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda _: backend("GET").body == large, range(4))) == [True] * 4


@pytest.mark.long
def test_other_requests_are_served_during_a_save(backend):
    with ThreadPoolExecutor(1) as pool:
        saved, served = pool.submit(backend, "POST", typical(10_000_000)), 0
        while not saved.done():
            served += backend.app.kv("GET", "missing").status == 404
    assert saved.result().status == 200
    assert served >= 15


def test_a_state_near_the_size_limit_can_be_saved_and_unlocked_but_not_locked_again(backend):
    assert backend("POST", encrypted(750 * KIB)).status == backend("LOCK", lock("a")).status == 200
    assert backend("POST", encrypted(930 * KIB), "?ID=a").status == 200
    assert backend("POST", encrypted(MIB), "?ID=a").status == 413
    assert backend("POST", state(padding=" " * 16 * MIB), "?ID=a").status == 413
    assert backend("UNLOCK", lock("a")).status == 200
    assert backend("LOCK", lock("b")).status == 413
    assert backend("GET").body == encrypted(930 * KIB)
    assert backend("POST", iter([state(padding=" " * 13 * MIB)])).status == 200
    assert backend("LOCK", lock("b")).status == 413


@pytest.mark.parametrize(
    ("mode", "settings", "reason"),
    [("ap", ON, "mode"), ("cp", {"DATA_FORMAT": "2"}, "disabled"), ("cp", {"TFSTATE": "on"}, "data_format")],
)
def test_an_instance_without_the_backend_never_answers_404(shared, mode, settings, reason):
    backend = Backend(shared.run("serve", mode, **settings))
    assert not backend.spec
    for reply in (backend("GET"), backend("LOCK", lock("a"))):
        assert (reply.status, reply.json["reason"]) == (400, reason)


def test_an_empty_key_or_a_lost_quorum_is_never_reported_as_404(cluster):
    backend = Backend(cluster.run("serve", "cp", **ON))
    assert {backend.app.request("GET", path).status for path in ("/v1/tfstate", "/v1/tfstate/")} == {400}
    for name in ("db_g2", "db_g3"):
        cluster.nodes[name].kill()
    assert backend("GET").status == backend("UNLOCK").status == 503


@pytest.mark.long
def test_many_large_states_at_once_fit_the_default_memory_limit(shared):
    app, large = shared.run("serve", "cp", launch=USUAL, **ON), typical(15_000_000)

    def save(backend):
        wait_for("saved", lambda: backend("POST", large).status == 200, 180, pause=1)

    def read(backend):
        wait_for("read", lambda: backend("GET").body == large, 180, pause=1)

    backends = [Backend(app) for _ in range(4)]
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(save, backends))
        list(pool.map(read, backends * 4))
    worker = app.request("GET", "/circuit-breaker").json["nodes"]["db_g1"]["workers"][0]["pid"]
    peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{worker}/status").read_text())[1]) * KIB
    print(f"peak memory: {peak // MIB} MiB")
    assert peak < 192 * MIB
