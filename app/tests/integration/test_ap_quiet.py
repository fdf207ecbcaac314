"""The replicator blocks on an idle zone's outbox instead of polling it."""

from __future__ import annotations

import threading
import time
from pathlib import Path

from holdfast import settings
from holdfast.ap.outbox_watch import OutboxWatch

from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for

RARE_BEATS = (str(Path(__file__).with_name("rare_beats.py")),)


def counted(cluster: Cluster, command: str, what: str = "calls") -> int:
    """Read a counter from INFO commandstats on db_g1, the node that takes the writes."""
    return int(cluster.nodes["db_g1"].client().info("commandstats").get(f"cmdstat_{command}", {}).get(what, 0))


def waited_at(cluster: Cluster) -> bool:
    return bool(cluster.nodes["db_g1"].client().info("clients")["blocked_clients"])


def arrives(cluster: Cluster, app: App, key: str) -> None:
    assert app.write(key, "x").status == 200
    wait_for(f"{key} has arrived", lambda: cluster.nodes["db_g2"].client().exists(f"ap:{key}"))


def test_a_write_wakes_the_blocked_replicator(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap", "db_g1", NETWORK_TIMEOUT_SEC="5")
    replicator = cluster.run("replicate", "ap", "db_g2", launch=RARE_BEATS, NETWORK_TIMEOUT_SEC="5")
    for key in ("first", "second"):
        wait_for("it waits at the origin", lambda: waited_at(cluster))
        pulled = counted(cluster, "xrange")
        looks = counted(cluster, "evalsha")
        wait_for("more periodic polls", lambda n=looks: counted(cluster, "evalsha") > n + 4)
        assert counted(cluster, "xrange") == pulled
        arrives(cluster, app, key)
    wait_for("it waits again", lambda: waited_at(cluster))
    replicator.stop()
    assert replicator.process.returncode == 0


def test_stop_interrupts_a_long_outbox_wait(cluster: Cluster) -> None:
    watch = OutboxWatch("db_g1", settings.load(cluster.env("ap", "db_g2", NETWORK_TIMEOUT_SEC="5")))
    watch.start()
    waiting = threading.Thread(target=watch.wait, args=(0, time.monotonic() + 3600), daemon=True)
    waiting.start()
    wait_for("it waits at the origin", lambda: waited_at(cluster))
    assert waiting.is_alive()
    watch.stop()
    wait_for("the wait has ended", lambda: not waiting.is_alive())


def test_the_replicator_polls_a_node_whose_acl_lacks_xread(cluster: Cluster) -> None:
    cluster.nodes["db_g1"].client().execute_command("ACL", "SETUSER", "service", "-xread")
    app = cluster.run("serve", "ap", "db_g1", NETWORK_TIMEOUT_SEC="5")
    cluster.run("replicate", "ap", "db_g2", launch=RARE_BEATS, NETWORK_TIMEOUT_SEC="5")
    wait_for("the wait is refused", lambda: counted(cluster, "xread", "rejected_calls"))
    arrives(cluster, app, "first")
    pulled = counted(cluster, "xrange")
    wait_for("polling continues", lambda: counted(cluster, "xrange") > pulled + 20)
    assert counted(cluster, "xread", "rejected_calls") < 10, "XREAD must not be retried after every poll"
