"""Writes made by Lua scripts survive a restart.

Redis replays the AOF as the ACL user `default`, so that user needs permission for them.
"""

from __future__ import annotations

import pytest

from app.tests.integration.ap_zones import contents
from tests.support.service.cluster import Cluster

FINE = "user default off resetpass ~* &* +@all"


def restart(cluster: Cluster, rule: str) -> tuple[dict[bytes, dict[bytes, bytes]], bytes | None, int]:
    """Restart db_g1 with ``rule`` as the ACL of the user `default`.

    Return (AP values, last sequence number, outbox length).
    """
    node = cluster.nodes["db_g1"]
    node.kill()
    node.start(default=rule)
    client = node.client()
    return contents(cluster, "db_g1"), client.hget("holdfast:ap", "seq"), client.xlen("holdfast:outbox")


def test_ap_writes_survive_the_restart_of_their_node(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap")
    for i in range(5):
        assert app.write(f"k{i}", "x").status == 200
    assert app.delete("k0").status == 200
    before = contents(cluster, "db_g1")
    assert len(before) == 5
    assert restart(cluster, FINE) == (before, b"6", 6)
    log = (cluster.nodes["db_g1"].directory / "redis.log").read_text()
    assert "NOPERM" not in log


@pytest.mark.parametrize("rule", ["user default off", "user default off resetkeys resetchannels -@all"])
def test_control_ap_writes_are_not_loaded_if_the_default_user_lacks_permissions(cluster: Cluster, rule: str) -> None:
    """If this test fails, Redis no longer checks ACLs during AOF replay, and `default` can lose its permissions."""
    app = cluster.run("serve", "ap")
    assert app.write("k", "x").status == 200
    before = contents(cluster, "db_g1")
    assert restart(cluster, rule) == ({}, None, 0)
    assert restart(cluster, FINE)[0] == before, "the AOF must still contain the write"
