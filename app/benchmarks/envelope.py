"""Measures how memory and maintenance times grow with the number of keys.

    python app/benchmarks/envelope.py --keys 1000000,3000000 [--value-bytes 100] [--json]

Runs the redis-server on PATH, on loopback, with the settings of role redis_node (TLS, fsync on every write) and no
client load. Half of the keys are CP and half AP. Each row is printed as soon as it is measured:

    memory      bytes per key of each mode and of a plain SET, at up to 100,000 keys; then of the whole data set
    rewrite     an AOF rewrite during about 2,000 overwrites a second; its peak is the node's RSS plus copied pages
    restart     from the start of redis-server on the rewritten AOF to its first PONG
    backup      `holdfast backup collect` of that AOF
    restore     `holdfast backup restore`, and loading the result
    repair      `holdfast repair` of an empty node from two others
    verify      the verification of that node after a restart, which `holdfast repair --all` runs here
    full sync   from the start of an empty replica until its link is up and its AOF is written
    settle      `holdfast region settle` after a promotion, with 1% of the keys missing on each node
    AP merge    one zone's `holdfast replicate` merging the two other promoted nodes

CPU time is that of all nodes and tools together. Peak memory is the RSS of the Holdfast command, or of the node where
the step has no command. Every key of the repaired node is verified, and every key that a promoted node lacked.
Exit codes: 1 a step or a check failed, 2 bad arguments, or not enough memory or disk space.
"""

from __future__ import annotations

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from envelope_nodes import (
    MODES,
    PATIENCE_SEC,
    DataSet,
    client_of,
    cpu_seconds,
    new_region,
    peak_mib,
    rewriting,
    shipped_settings,
    start,
)

# isort: split
from tests.support.service.cluster import PASSWORD, USUAL, Node
from tests.support.waiting import wait_for

GUARD = "holdfast:guard"
PEAK = Path(__file__).with_name("peak.py")
COLUMNS = ("keys", "step", "seconds", "cpu_seconds", "peak_mib", "bytes_per_key")
SAMPLE_KEYS = 100_000
#: Upper bound of a key's size without its value, and how many copies of the data are in memory and on disk at once.
KEY_BYTES, COPIES_IN_MEMORY, COPIES_ON_DISK = 200, 4, 6
Row = dict[str, float | str]


class Envelope:
    """The measurements at one size. Each step leaves the nodes as the next one needs them."""

    def __init__(self, root: Path, data: DataSet, as_json: bool) -> None:
        self.root, self.data, self.as_json = root, data, as_json
        self.region = new_region(root)
        self.first, self.second, self.third = self.region.nodes.values()
        self.replica = Node(self.first.name, root / "replica", self.region.tls)
        self.nodes = [self.first, self.second, self.third, self.replica]

    def measure(self) -> None:
        try:
            self.region.start()
            self.memory()
            self.rewrite()
            self.restart()
            self.restore()
            self.repair()
            self.verify()
            self.full_sync()
            self.fail_over()
        finally:
            self.region.stop()
            for node in self.nodes:
                node.kill()

    def memory(self) -> None:
        sample, scratch = DataSet(min(self.data.keys, 2 * SAMPLE_KEYS), self.data.value_bytes), client_of(self.third)
        for mode in ("plain", *MODES):
            scratch.flushall()
            self.show({"step": f"memory, {mode}", "bytes_per_key": sample.bytes_per_key(scratch, mode)})
        client = client_of(self.first)
        each = sum(self.data.bytes_per_key(client, mode) for mode in MODES) / len(MODES)
        self.show({"step": "memory", "bytes_per_key": each, "peak_mib": node_mib(self.first)})

    def rewrite(self) -> None:
        client, numbers, rounds = client_of(self.first), self.data.numbers, 0
        stride = max(1, len(numbers) // 50)
        with self.step("rewrite") as row:
            client.bgrewriteaof()
            while rewriting(client):
                rounds += 1
                self.data.run(client, "write", numbers[rounds * 7919 % stride :: stride])
                time.sleep(0.05)
            row["peak_mib"] = node_mib(self.first) + client.info("persistence")["aof_last_cow_size"] / 2**20

    def restart(self) -> None:
        self.first.kill()
        with self.step("restart") as row:
            start(self.first)
            row["peak_mib"] = node_mib(self.first)

    def restore(self) -> None:
        """Time a backup and restore of the first node.

        The restored data replaces the second node's, except for its guard.
        """
        store, guard = self.root / "store", client_of(self.second).hgetall(GUARD)
        self.second.kill()
        self.second.wipe()
        with self.step("backup") as row:
            data = self.first.directory / "data"
            row["peak_mib"] = self.holdfast("backup", "collect", self.first.name, "--data", data, "--store", store)
        with self.step("restore") as row:
            into = self.second.directory / "data"
            row["peak_mib"] = self.holdfast("backup", "restore", "--store", store, "--to", "newest", "--into", into)
            start(self.second)
        self.same_size(self.second, self.first)
        client_of(self.second).pipeline().delete(GUARD).hset(GUARD, mapping=guard).execute()
        shutil.rmtree(store)

    def repair(self) -> None:
        self.third.kill()
        self.third.wipe()
        start(self.third)
        with self.step("repair") as row:
            row["peak_mib"] = self.holdfast("repair", self.third.name)
        self.data.check(self.third, self.data.numbers)
        client = client_of(self.third)
        wait_for("the repaired node's last rewrite", lambda: not rewriting(client), PATIENCE_SEC, 0.1)

    def verify(self) -> None:
        for source in (self.first, self.second):  # earlier steps restarted them, and no replicator has verified them
            client_of(source).hset(GUARD, "verified", client_of(source).info("server")["run_id"])
        self.third.kill()
        start(self.third)
        with self.step("verify") as row:
            row["peak_mib"] = self.holdfast("repair", "--all")
        if not client_of(self.third).hexists(GUARD, "verified_ms"):
            raise RuntimeError(f"{self.third.name} was not verified")

    def full_sync(self) -> None:
        primary = [f"replicaof 127.0.0.1 {self.first.port}", "masteruser tester", f"masterauth {PASSWORD}"]
        self.replica.extra = [*shipped_settings(), *primary]
        client = client_of(self.replica)

        def synced() -> bool:
            return client.info("replication")["master_link_status"] == "up" and not rewriting(client)

        with self.step("full sync") as row:
            start(self.replica)
            wait_for("the replica is in sync", synced, PATIENCE_SEC, 0.05)
            row["peak_mib"] = node_mib(self.replica)
        self.same_size(self.replica, self.first)

    def fail_over(self) -> None:
        """Time the settle and AP merge steps of a failover.

        Only the first node has a real replica. The other two stand in for their replicas, which would hold the same
        data.
        """
        self.first.kill()
        client_of(self.replica).execute_command("REPLICAOF", "NO", "ONE")
        self.region.name, self.region.nodes[self.first.name] = "east", self.replica
        lacking = {node: self.data.numbers[at::100] for at, node in enumerate(self.region.nodes.values())}
        for node, numbers in lacking.items():
            self.data.run(client_of(node), "delete", numbers)
        self.holdfast("region", "promote", "--epoch", "2")
        with self.step("settle") as row:
            row["peak_mib"] = self.holdfast("region", "settle")
        for node, numbers in lacking.items():
            self.data.check(node, numbers, ("cp",))
        client = client_of(self.replica)
        with self.step("AP merge") as row:
            replicator = self.region.run("replicate", "ap", self.replica.name, USUAL)
            others = (self.second.name, self.third.name)
            wait_for("both merges", lambda: all(client.hmget("holdfast:peers", others)), PATIENCE_SEC, 0.05)
            row["peak_mib"] = peak_mib(replicator.process.pid)
            replicator.stop()
        self.data.check(self.replica, lacking[self.replica], ("ap",))

    def holdfast(self, *words: object) -> float:
        """Runs a command and returns its peak RSS in MiB. Raises RuntimeError if it fails."""
        note, command = self.root / "peak", [sys.executable, *USUAL, *map(str, words)]
        launch = [sys.executable, "-IS", str(PEAK), str(note), *command]
        done = subprocess.run(launch, env=self.region.env("cp"), capture_output=True, text=True, check=False)  # noqa: S603
        if done.returncode:
            raise RuntimeError(f"{' '.join(command)} exited with {done.returncode}: {done.stdout[-999:]}{done.stderr}")
        return int(note.read_text()) / 1024

    @staticmethod
    def same_size(copy: Node, original: Node) -> None:
        found, expected = client_of(copy).dbsize(), client_of(original).dbsize()
        if found != expected:
            raise RuntimeError(f"{copy.directory} has {found} keys instead of {expected}")

    @contextmanager
    def step(self, name: str) -> Iterator[Row]:
        row: Row = {"step": name}
        began, cpu = time.monotonic(), cpu_seconds(self.nodes)
        yield row
        self.show(row | {"seconds": time.monotonic() - began, "cpu_seconds": cpu_seconds(self.nodes) - cpu})

    def show(self, row: Row) -> None:
        row = {"keys": self.data.keys} | {k: round(v, 2) if isinstance(v, float) else v for k, v in row.items()}
        print(json.dumps(row) if self.as_json else table_line([row.get(name, "") for name in COLUMNS]), flush=True)


def node_mib(node: Node) -> float:
    if node.process is None:
        raise RuntimeError(f"{node.name} is not running")
    return peak_mib(node.process.pid)


def table_line(cells: list[float | str]) -> str:
    return "| " + " | ".join(f"{cell:>13}" for cell in cells) + " |"


def obstacle(data_bytes: int, directory: Path) -> str:
    """Why the benchmark cannot run, or ''."""
    if not shutil.which("redis-server"):
        return "redis-server is not on PATH: install it"
    memory = int(Path("/proc/meminfo").read_text().partition("MemAvailable:")[2].split()[0]) * 1024
    if memory < (needed := data_bytes * COPIES_IN_MEMORY):
        return f"needs {needed / 1e9:.1f} GB of memory, and {memory / 1e9:.1f} GB are available: lower --keys"
    if not directory.is_dir():
        return f"{directory} is not a directory: create it, or change --directory"
    disk = shutil.disk_usage(directory)
    # `holdfast backup collect` keeps a tenth of the disk free.
    if disk.free < (needed := data_bytes * COPIES_ON_DISK + disk.total // 10):
        return f"needs {needed / 1e9:.1f} GB in {directory}, and {disk.free / 1e9:.1f} GB are free: change --directory"
    return ""


def sizes(text: str) -> list[int]:
    return [int(size) for size in text.split(",")]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=sizes, default=[1_000_000], metavar="N[,N...]", help="default: 1000000")
    parser.add_argument("--value-bytes", type=int, default=100, metavar="N", help="default: 100")
    parser.add_argument("--directory", type=Path, default=Path(tempfile.gettempdir()), help="on the disk to measure")
    parser.add_argument("--json", dest="as_json", action="store_true", help="print JSON Lines instead of a table")
    given = parser.parse_args()
    if min(given.keys) < 1000 or given.value_bytes < 1:
        parser.error("--keys must be at least 1000, and --value-bytes at least 1")
    if why := obstacle(int(max(given.keys) * (KEY_BYTES + given.value_bytes) * 1.25), given.directory):
        parser.error(why)
    if not given.as_json:
        version = subprocess.check_output(["redis-server", "--version"], text=True)  # noqa: S607
        print(version, table_line(list(COLUMNS)), table_line(["---:"] * len(COLUMNS)), sep="\n", flush=True)
    for keys in given.keys:
        with tempfile.TemporaryDirectory(prefix="holdfast-envelope-", dir=given.directory) as root:
            Envelope(Path(root), DataSet(keys, given.value_bytes), given.as_json).measure()
    return 0


if __name__ == "__main__":
    sys.exit(main())
