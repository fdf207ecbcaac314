"""`holdfast find-key` maps a pseudonym in the audit log to its key, and `holdfast pseudonym` does the reverse."""

from __future__ import annotations

import subprocess

import pytest

from holdfast.telemetry.audit import Audit

from app.tests.integration.ap_zones import BOUND, PERIOD, contents, converged, rot, start, told
from tests.support.service.cluster import COMMAND_TIMEOUT_SEC, SECRET_KEY, USUAL, Cluster, loaded
from tests.support.waiting import wait_for


def find_key(cluster: Cluster, *arguments: str, stdin: str = "") -> tuple[int, list[str]]:
    command, env = (
        [loaded(), *USUAL, "find-key", *arguments],
        cluster.env("cp", NETWORK_TIMEOUT_SEC=COMMAND_TIMEOUT_SEC),
    )
    done = subprocess.run(command, env=env, input=stdin, capture_output=True, text=True, timeout=60)
    return done.returncode, sorted(line.partition(" ")[2] for line in done.stdout.splitlines())


def test_keys_are_found_on_any_node_and_during_a_rotation(cluster: Cluster) -> None:
    hide = Audit(SECRET_KEY, pseudonymise=True).hide
    keys = sorted(f"cart:{number}" for number in range(2500))
    with cluster.nodes["db_g2"].client().pipeline() as pipe:
        for key in keys:
            pipe.hset(f"cp:{key}", "k", "v")
        pipe.execute()
    cluster.nodes["db_g3"].client().hset("ap:é\u202e x", "k", "d")
    assert find_key(cluster, *map(hide, keys[::50]), hide("é\u202e x")) == (0, [*keys[::50], "é\\u202e x"])
    assert find_key(cluster, hide("gone")) == (4, [])
    assert find_key(cluster, hide("gone"), "--stdin", stdin="other\r\ngone\r\n") == (0, ["gone"])
    assert find_key(cluster, "cart:1") == (2, [])

    (cluster.secrets / "secret_key").rename(cluster.secrets / "secret_key_previous")
    (cluster.secrets / "secret_key").write_text(SECRET_KEY + "new")
    cluster.nodes["db_g1"].kill()
    assert find_key(cluster, hide("cart:1"), hide("gone")) == (3, ["cart:1"])


def test_a_keys_pseudonym_finds_its_audit_line_during_a_secret_rotation(cluster: Cluster) -> None:
    def pseudonym(*keys: str, stdin: str = "") -> tuple[int, list[str]]:
        command = [loaded(), *USUAL, "pseudonym", *keys]
        done = subprocess.run(command, env=cluster.env("cp"), input=stdin, capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout.splitlines()

    app = cluster.run("serve", "ap", "db_g1", AUDIT_PSEUDONYMISE="on", NETWORK_TIMEOUT_SEC="5")
    assert app.write(" é/17", "value").status == 200
    wait_for("the audit line", lambda: any(entry["event"] == "AP_COMMIT" for entry in app.entries()))
    [line] = [entry for entry in app.entries() if entry["event"] == "AP_COMMIT"]
    assert pseudonym(" é/17") == (0, [line["key"]])
    assert line["actor"]
    assert pseudonym(stdin="\n") == pseudonym("") == (2, [])
    (cluster.secrets / "secret_key").rename(cluster.secrets / "secret_key_previous")
    (cluster.secrets / "secret_key").write_text(SECRET_KEY + "new")
    assert pseudonym(stdin="\ufeff é/17\r\n")[1][1:] == [line["key"]]


@pytest.mark.long
def test_the_key_of_a_version_collision_is_found_from_its_pseudonym(cluster: Cluster) -> None:
    apps, replicators = start(cluster, DIVERGENCE_CHECK_SEC=PERIOD, AUDIT_PSEUDONYMISE="on", LOG_LEVEL="WARNING")
    assert apps[0].write("cart:17", "right").status == 200
    wait_for("convergence", lambda: converged(cluster) and len(contents(cluster, "db_g2")) == 1)
    rot(cluster.nodes["db_g2"].client(), "cart:17", b"v", b"wrong")
    wait_for("the audit line", lambda: told(replicators), BOUND, pause=0.2)
    assert find_key(cluster, *told(replicators)) == (0, ["cart:17"])
