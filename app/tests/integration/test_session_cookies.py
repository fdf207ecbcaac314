"""Read-your-writes with cookies: moved, lost and forged sessions, version ordering, key rotation and upgrades."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

import pytest

from tests.support.service.cluster import SECRET_KEY, App, Cluster, Reply, release_options
from tests.support.waiting import wait_for


def cookie(reply: Reply) -> str | None:
    """The reply's cookie as name=value, as a browser would send it back, or None if it sets no cookie."""
    value = reply.headers["Set-Cookie"]
    return value.partition(";")[0] if value else None


def cookie_header(value: str | None) -> dict[str, str]:
    assert value is not None
    return {"Cookie": f"other=1; {value}"}


def records(cluster: Cluster, node: str) -> list[bytes]:
    return list(cluster.nodes[node].client().scan_iter("holdfast:session:*"))


def honoured(app: App, key: str, headers: dict[str, str]) -> bool | None:
    reply = app.read(key, headers=headers)
    assert reply.status == 200, reply.body
    return reply.json.get("read_your_writes")


def test_a_write_sets_a_cookie_and_using_it_extends_the_session(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap")
    written = app.write("k", "1")
    text = written.headers["Set-Cookie"]
    assert text.startswith("HOLDFAST_SESSION=db_g1~")
    assert text.partition("; ")[2] == "Path=/; Max-Age=60; HttpOnly; Secure; SameSite=Strict"
    (record,) = records(cluster, "db_g1")
    client = cluster.nodes["db_g1"].client()
    assert 0 < client.pttl(record) <= 60_000
    first = app.read("k", headers=cookie_header(cookie(written)))
    assert first.json["read_your_writes"] is True
    assert "Max-Age=3600;" in first.headers["Set-Cookie"]
    assert cookie(first) == cookie(written)
    assert 60_000 < client.pttl(record) <= 3_600_000
    again = app.read("k", headers=cookie_header(cookie(written)))
    assert (again.json["read_your_writes"], again.headers["Set-Cookie"]) == (True, None)
    app.write("k2", "2", headers=cookie_header(cookie(written)))
    assert records(cluster, "db_g1") == [record], "the session is reused"
    assert client.hget(record, "w:db_g1").endswith(b" 2")
    assert "read_your_writes" not in app.read("k").json, "no guarantee without a session"


def test_a_client_that_sends_a_session_token_gets_no_cookie_or_stored_session(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap")
    written = app.write("k", "1", headers={"X-Session-Token": ""})
    assert written.headers["Set-Cookie"] is None
    token = written.headers["X-Session-Token"]
    assert app.write("k", "2", headers={"X-Session-Token": token}).headers["Set-Cookie"] is None
    assert records(cluster, "db_g1") == []
    assert honoured(app, "k", {"X-Session-Token": token}) is True


def test_a_session_moves_to_another_zone(cluster: Cluster) -> None:
    here, there = cluster.run("serve", "ap", "db_g1"), cluster.run("serve", "ap", "db_g2")
    headers = cookie_header(cookie(here.write("k", "mine")))
    answer = there.read("k", headers=headers).json
    assert (answer["value"], answer["source"], answer["read_your_writes"]) == ("mine", "db_g1", True)
    moved = there.write("k2", "also mine", headers=headers)
    assert cookie(moved).startswith("HOLDFAST_SESSION=db_g2~")  # type: ignore[union-attr]
    headers = cookie_header(cookie(moved))
    for app in (here, there):
        for key, value in {"k": "mine", "k2": "also mine"}.items():
            answer = app.read(key, headers=headers).json
            assert (answer.get("value"), answer["read_your_writes"]) == (value, False), "no node has both writes yet"
    cluster.run("replicate", "ap", "db_g2")
    wait_for("replicated", lambda: there.read("k", headers=headers).json.get("source") == "db_g2")
    assert honoured(there, "k", headers) is True
    cluster.nodes["db_g1"].kill()
    assert honoured(there, "k", headers) is True, "the session must no longer depend on its original node"


def test_a_session_whose_record_is_unreachable_reports_no_read_your_writes(cluster: Cluster) -> None:
    here, there = cluster.run("serve", "ap", "db_g1"), cluster.run("serve", "ap", "db_g2")
    headers = cookie_header(cookie(here.write("k", "mine")))
    there.write("k2", "x", headers={"X-Session-Token": ""})
    cluster.nodes["db_g1"].kill()
    wait_for("node gone", lambda: honoured(there, "k2", headers) is False)
    moved = there.write("k2", "y", headers=headers)
    assert moved.status == 200
    assert honoured(there, "k2", cookie_header(cookie(moved))) is False, "the lost node's write is missing"
    fresh = there.write("k2", "z")
    assert honoured(there, "k2", cookie_header(cookie(fresh))) is True, "control: another session is not affected"


@pytest.mark.parametrize("unusable", ["record", "cookie", "token"])
def test_a_read_with_a_token_and_a_cookie_follows_one_if_the_other_is_unusable(cluster: Cluster, unusable: str) -> None:
    here, there = cluster.run("serve", "ap", "db_g1"), cluster.run("serve", "ap", "db_g2")
    written = here.write("k", "mine")
    headers = cookie_header(cookie(written)) | {"X-Session-Token": written.headers["X-Session-Token"]}
    if unusable == "record":
        cluster.nodes["db_g1"].client().delete(*records(cluster, "db_g1"))
    else:
        headers["Cookie" if unusable == "cookie" else "X-Session-Token"] += "0"
    answer = there.read("k", headers=headers).json
    assert (answer.get("value"), answer["read_your_writes"]) == ("mine", False)


def test_forged_unknown_and_expired_sessions_are_not_honoured(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap")
    real = cookie(app.write("k", "1"))
    assert real is not None
    value = real.partition("=")[2]
    for forged in (
        "",
        "x",
        ".",
        value[:-1] + "0g"[value[-1] == "0"],
        f"db_g2{value[5:]}",
        "db_g9~x.y",
        "é",
        "y" * 5000,
    ):
        assert honoured(app, "k", {"Cookie": f"HOLDFAST_SESSION={forged}".encode().decode("latin-1")}) is False
    assert honoured(app, "k", cookie_header(real)) is True
    cluster.nodes["db_g1"].client().delete(*records(cluster, "db_g1"))
    assert honoured(app, "k", cookie_header(real)) is False
    later = app.write("k", "2", headers=cookie_header(real))
    assert later.status == 200
    assert honoured(app, "k", cookie_header(real)) is False, "the session record was lost"


def test_new_writes_do_not_restore_read_your_writes_after_a_sessions_node_was_restored(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap")
    first = app.write("k", "1")
    headers, token = cookie_header(cookie(first)), first.headers["X-Session-Token"]
    cluster.nodes["db_g1"].client().hset("holdfast:guard", "incarnation", "restored")
    wait_for("followed", lambda: honoured(app, "k", headers) is False)
    assert app.write("k", "2", headers=headers).json["acks"] == ["db_g1"]
    assert honoured(app, "k", headers) is False
    second = app.write("k", "3", headers={"X-Session-Token": token})
    assert honoured(app, "k", {"X-Session-Token": second.headers["X-Session-Token"]}) is False
    fresh = app.write("k", "4")
    assert honoured(app, "k", cookie_header(cookie(fresh))) is True, "control: a new session is honoured"


@pytest.mark.parametrize("kind", ["token", "cookie"])
def test_a_session_still_reads_its_new_writes_after_its_node_gets_a_new_incarnation(
    cluster: Cluster, kind: str
) -> None:
    """As after a failover: read-your-writes cannot be confirmed, but newer writes are found from any zone."""
    here, there = (cluster.run("serve", "ap", z) for z in ("db_g1", "db_g2"))

    def of(reply: Reply) -> dict[str, str]:
        return (
            cookie_header(cookie(reply)) if kind == "cookie" else {"X-Session-Token": reply.headers["X-Session-Token"]}
        )

    headers = of(here.write("k", "old"))
    cluster.nodes["db_g1"].client().hset("holdfast:guard", "incarnation", "restored")
    wait_for("followed", lambda: honoured(here, "k", headers) is False)
    written = here.write("k", "new", headers=headers)
    headers = headers if kind == "cookie" else of(written)
    answer = there.read("k", headers=headers).json
    assert (answer.get("value"), answer["read_your_writes"]) == ("new", False), (
        "without replication the read goes to the origin"
    )
    cluster.run("replicate", "ap", "db_g2")
    wait_for("copied", lambda: there.read("k").json.get("value") == "new")
    assert there.read("k", headers=headers).json["read_your_writes"] is False


@pytest.mark.parametrize("kind", ["token", "cookie", "none"])
def test_a_sessions_writes_get_increasing_versions_across_zones(cluster: Cluster, kind: str) -> None:
    here, there = (cluster.run("serve", "ap", z, MAX_CLOCK_DRIFT_MS="60000") for z in ("db_g1", "db_g2"))
    ahead = int(time.time() * 1000) + 30_000
    cluster.nodes["db_g1"].client().hset("holdfast:ap", "hlc", f"{ahead:012x}0000")
    first = here.write("k", "1")
    headers = {
        "token": {"X-Session-Token": first.headers["X-Session-Token"]},
        "cookie": cookie_header(cookie(first)),
        "none": {},
    }[kind]
    second = there.write("k", "2", headers=headers)
    assert second.json["acks"] == ["db_g2"]
    above = second.json["version"] > first.json["version"]
    assert above is (kind != "none"), "the second version must be higher only within a session"


def test_sessions_survive_a_secret_key_rotation_only_if_the_previous_key_is_kept(
    cluster: Cluster, tmp_path: Path
) -> None:
    old = cluster.run("serve", "ap")
    written = old.write("k", "1")
    apps = {}
    for name in ("overlap", "abrupt"):
        secrets = tmp_path / name
        shutil.copytree(cluster.secrets, secrets)
        (secrets / "secret_key").write_text("f" * 31 + "0")
        if name == "overlap":
            (secrets / "secret_key_previous").write_text(SECRET_KEY)
        apps[name] = cluster.run("serve", "ap", SECRETS_DIR=str(secrets))
    for headers in (cookie_header(cookie(written)), {"X-Session-Token": written.headers["X-Session-Token"]}):
        assert honoured(apps["overlap"], "k", headers) is True
        assert honoured(apps["abrupt"], "k", headers) is False
    renewed = apps["overlap"].write("k", "2", headers={"X-Session-Token": written.headers["X-Session-Token"]})
    assert honoured(apps["abrupt"], "k", {"X-Session-Token": renewed.headers["X-Session-Token"]}) is True
    assert honoured(old, "k", {"X-Session-Token": renewed.headers["X-Session-Token"]}) is False, "must use the new key"


@pytest.mark.parametrize("change", ["upgrade", "rollback"])
def test_sessions_carry_over_between_the_last_release_and_this_one(
    cluster: Cluster, tmp_path: Path, change: str
) -> None:
    released = release_options(tmp_path)
    before, after = (released, {}) if change == "upgrade" else ({}, released)
    written = cluster.run("serve", "ap", "db_g1", **before).write("k", "mine")
    reader = cluster.run("serve", "ap", "db_g2", **after)
    assert reader.read("k").status == 404, "control: only the session leads to the node that has the write"
    for headers in ({"X-Session-Token": written.headers["X-Session-Token"]}, cookie_header(cookie(written))):
        answer = reader.read("k", headers=headers).json
        assert (answer.get("value"), answer["read_your_writes"]) == ("mine", True), headers
