"""The replication backlog gets memory in addition to the data limit. Uses the role's settings on a real Redis."""

from tests.support.redis_tasks import port_of, running_node
from tests.support.role_rendering import render
from tests.support.waiting import wait_for

DATA, BACKLOG = 16_000_000, 24_000_000
VALUE = "x" * 1_000_000
NAMES = ("maxmemory", "maxmemory-policy", "repl-backlog-size")


def test_a_full_backlog_does_not_reduce_the_memory_for_data(tmp_path):
    given = {"redis_node_maxmemory_bytes": DATA, "__redis_node_backlog_bytes": BACKLOG, "redis_node_maxclients": 100}
    settings = [
        line.split() for line in render("redis_node", "redis.conf", **given).splitlines() if line.startswith(NAMES)
    ]
    options = [word for name, value in settings for word in (f"--{name}", value)]
    with (
        running_node(tmp_path / "primary", *options) as client,
        running_node(tmp_path / "follower", "--replicaof", f"127.0.0.1 {port_of(client)}") as replica,
    ):
        wait_for("the replica is linked", lambda: replica.info("replication")["master_link_status"] == "up")
        for _ in range(2 * BACKLOG // len(VALUE)):
            client.set("key", VALUE)
            assert client.wait(1, 10_000) == 1, "the replica must keep up, so that its output buffer does not count"
        for number in range(DATA // len(VALUE) // 2):
            client.set(f"key{number}", VALUE)
