"""The node image's entrypoint checks, on the AOF of a real Redis that lost power during a write."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import redis

from tests.support import ROOT
from tests.support.redis_tasks import answers
from tests.support.waiting import wait_for

GUARD = ROOT / "roles/redis_node/files/image/redis-node"
KEYS = {f"key{number}": str(number) * 50 for number in range(20)}


class Node:
    """A node whose /data is `place/data`. `output` collects the messages of the entrypoint and Redis."""

    def __init__(self, place: Path) -> None:
        self.place, self.data, self.output = place, place / "data", ""
        self.data.mkdir()
        settings = (
            f"port 0\nunixsocket {place}/s\ndir {self.data}\nappendonly yes\nappendfsync always\n"
            "aof-timestamp-enabled yes\nsave ''\n"
        )
        role = (ROOT / "roles/redis_node/templates/redis.conf.j2").read_text().splitlines()
        settings += "\n".join(line for line in role if line.startswith(("append", "aof-")))
        (place / "redis.conf").write_text(settings + "\n")
        self.script = (
            GUARD.read_text().replace("/data", str(self.data)).replace("/etc/redis/redis.conf", f"{place}/redis.conf")
        )
        server = shutil.which("redis-server") or str(ROOT / ".venv/bin/redis-server")
        self.script = self.script.replace("exec redis-server", f"exec {server}")
        self.client = redis.Redis(unix_socket_path=f"{place}/s", decode_responses=True, retry=None)

    def start(self) -> bool:
        """Start the node. Returns False if it exits, in which case Docker would restart it."""
        env = os.environ | {"REDIS_NODE_ID": "db_g1", "REDIS_NODE_INIT": "true"}
        with (self.place / "log").open("w") as log:
            self.process = subprocess.Popen(["sh", "-c", self.script], env=env, stdout=log, stderr=log)
        try:
            wait_for("the node answers or exits", lambda: self.process.poll() is not None or answers(self.client))
            return self.process.returncode is None
        finally:
            self.output += (self.place / "log").read_text()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    @property
    def log(self) -> Path:
        """The last incremental AOF file in the manifest."""
        names = [
            line.split()[1] for line in (self.data / "appendonlydir/appendonly.aof.manifest").read_text().splitlines()
        ]
        return self.data / "appendonlydir" / names[-1]


@pytest.fixture
def node(tmp_path):
    """A node that was killed after it acknowledged KEYS."""
    made = Node(tmp_path)
    assert made.start(), made.output
    with made.client.pipeline(transaction=False) as writes:
        for key, value in KEYS.items():
            writes.set(key, value)
        assert all(writes.execute())
    made.kill()
    made.output = ""
    yield made
    made.kill()


def command(*words: str) -> bytes:
    return "".join([f"*{len(words)}\r\n", *(f"${len(word)}\r\n{word}\r\n" for word in words)]).encode()


SET = command("SET", "late", "x" * 300)
TORN = {
    "in a value": SET[:-100],
    "in its first line": b"*",
    "after an argument": SET[: SET.index(b"$300")],
    "before its last byte": SET[:-1],
    "in a transaction": command("MULTI") + command("SET", "late", "1") + SET[:-100],
    "after an argument in a transaction": command("MULTI") + command("SET", "late", "1") + SET[: SET.index(b"$300")],
    "before the end of a transaction": command("MULTI") + command("SET", "late", "1"),
    "with blocks that were never written": SET[:-100] + bytes(5000),
    "with nothing but such blocks": bytes(5000),
    "with such blocks in a transaction": command("MULTI") + command("SET", "late", "1") + bytes(300),
    "in a value that contains commands": command("MULTI") + command("SET", "late", SET.decode() * 9)[:-100],
    "in a note of the time": b"#TS:17",
}


@pytest.mark.parametrize("tail", TORN.values(), ids=TORN)
def test_a_torn_last_command_is_truncated_and_the_node_starts(node, tail):
    intact = node.log.read_bytes()
    log = node.log
    log.write_bytes(intact + tail)
    assert node.start() or node.start(), node.output
    assert {key: node.client.get(key) for key in KEYS} == KEYS and node.client.get("late") is None
    kept = log.with_name(f"{log.name}.cut-at-{len(intact)}")
    assert kept.read_bytes() == tail
    assert f"Its last {len(tail)} bytes were cut off" in node.output and str(kept) in node.output
    node.client.set("afterwards", "1")
    node.kill()
    assert node.start(), node.output
    assert node.client.get("afterwards") == "1"


def test_a_log_of_only_zeros_is_emptied_and_temporary_files_are_removed(node):
    node.log.write_bytes(bytes(300))
    for name in ("temp-rewriteaof-17.aof", "temp-rewriteaof-bg-17.aof", "temp-1767225600.1.rdb"):
        (node.data / name).write_bytes(b"REDIS")
    assert node.start(), node.output
    assert Path(f"{node.log}.cut-at-0").read_bytes() == bytes(300)
    assert not list(node.data.glob("temp-*"))


def hole(log: bytes) -> bytes:
    middle = log.index(b"key9")
    return log[:middle] + bytes(40) + log[middle + 40 :]


DAMAGED = {
    "a hole in the middle": hole,
    "a wrong length in the middle": lambda log: log.replace(b"$4\r\nkey9", b"$4444\r\nkey9"),
    "a hole in the middle and a torn end": lambda log: hole(log) + SET[:-100],
    "another file": lambda _log: b"a letter to a friend",
}


@pytest.mark.parametrize("damage", DAMAGED.values(), ids=DAMAGED)
def test_other_corruption_blocks_startup_and_is_not_truncated(node, damage):
    """Truncating would lose the acknowledged writes after the damage."""
    damaged = damage(node.log.read_bytes())
    node.log.write_bytes(damaged)
    assert not node.start() and not node.start()
    assert node.log.read_bytes() == damaged and "cut off" not in node.output
    assert "is damaged at byte" in node.output and "restore_node.yml" in node.output


def test_an_intact_aof_is_not_modified(node):
    """Starts the node twice, to cover a restart with no writes in between."""
    before = node.log.read_bytes()
    for _ in range(2):
        assert node.start(), node.output
        node.kill()
    assert node.log.read_bytes() == before and "redis-node:" not in node.output


def test_startup_warns_that_dump_rdb_is_ignored(node):
    assert node.start() and "dump.rdb" not in node.output
    node.client.save()
    node.client.set("key1", "newer")
    node.kill()
    assert node.start() and node.client.get("key1") == "newer"
    assert all(name in node.output for name in ("dump.rdb", "restore_node", "restore_region", "restore_key"))
