"""A running instance follows changes to the secret api_tokens."""

from __future__ import annotations

import json
import os
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast.server.auth import hash_token

from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for


def store(cluster: Cluster, **options: dict) -> None:
    """Replace the tokens. Each one's value is its name."""
    tokens = [{"name": name, "role": "write", "sha256": hash_token(name)} | more for name, more in options.items()]
    (draft := cluster.secrets / "draft").write_text(json.dumps(tokens))
    draft.replace(cluster.secrets / "api_tokens")


def serve(cluster: Cluster) -> App:
    store(cluster, kept={}, leaked={})
    app = cluster.run("serve", NETWORK_TIMEOUT_SEC="5", RATE_LIMITS="unlimited")
    wait_for("the instance is ready", app.ready)
    return app


def await_status(app: App, token: str, status: int) -> None:
    wait_for(f"{token} gets {status}", lambda: app.write("k", "v", token=token).status == status)


def test_tokens_and_their_options_change_and_a_damaged_file_changes_nothing(shared):
    app = serve(shared)
    assert app.write("k", "v", token="kept").status == 200
    (shared.secrets / "api_tokens").write_text("[{")
    wait_for("the warning", lambda: app.read("k", token="kept") and "TOKENS_INVALID" in app.log.read_text())
    assert app.write("k", "v", token="leaked").status == 200

    store(shared, kept={"rate_limit": "2 per day"}, added={})
    await_status(app, "added", 200)
    for path in ("/v1/kv/k", "/openapi.json"):  # the fast path and Flask
        assert app.request("GET", path, token="leaked").status == 401
    await_status(app, "kept", 429)


@pytest.mark.long
def test_a_long_poll_does_not_deliver_a_value_written_after_the_revocation(shared):
    app = serve(shared)
    with ThreadPoolExecutor() as pool:
        poll = pool.submit(app.kv, "GET", "awaited", token="leaked", headers={"Prefer": "wait=10"})
        wait_for("the poll is held", lambda: app.metric("app_requests_waiting"))
        store(shared, kept={})
        await_status(app, "leaked", 401)
        app.write("awaited", "secret", token="kept")
        assert poll.result().status == 401


@pytest.mark.long
def test_a_replacement_worker_never_uses_the_tokens_from_startup(shared):
    def kill_worker() -> None:
        os.kill(app.request("GET", "/circuit-breaker").json["nodes"]["db_g1"]["workers"][0]["pid"], signal.SIGKILL)

    app = serve(shared)
    store(shared, kept={})
    kill_worker()
    assert app.read("k", token="leaked").status == 401
    (shared.secrets / "api_tokens").unlink()
    kill_worker()
    assert app.process.wait(timeout=60) != 0
