"""A test region whose nodes can be backed up and restored to a point in time."""

from __future__ import annotations

import shutil
import subprocess
import time
from pathlib import Path

from tests.support.service.backups import Backups, next_second
from tests.support.service.cluster import loaded
from tests.support.service.two_regions import FAST, NAMES, Region


class Restorable(Region):
    """A region with AOF timestamps enabled. ``stores``: each node's backups."""

    def __init__(self, root: Path, name: str = "east") -> None:
        super().__init__(root, name)
        self.stores = {n: Backups(self, root / "stores" / n, n) for n in NAMES}
        (root / "stores").mkdir()
        for node in self.nodes.values():
            node.extra = [*FAST, "aof-timestamp-enabled yes"]

    def moment_between(self) -> int:
        """Wait about two seconds, and return a restore point that separates earlier writes from later ones."""
        moment = int(next_second()) + 1
        time.sleep(max(0.0, moment + 1.05 - time.time()))
        return moment

    def collect(self, names: tuple[str, ...] = NAMES) -> None:
        next_second()
        for name in names:
            done = self.stores[name].collect()
            assert done.code == 0, done.events

    def fence(self, epoch: int) -> None:
        code, result, stderr = self.region("fence", "--epoch", str(epoch), "--reason", "before a restore")
        assert code == 0, (result, stderr)

    def restore_to(self, name: str, moment: float) -> None:
        """Stop the node, move its data aside, and start it on the restored data."""
        store, node = self.stores[name], self.nodes[name]
        into = self.root / f"{name}.{moment}"
        done = store.restore(moment, into)
        assert done.code == 0, done.events
        node.kill()
        store.data.rename(self.kept(name))
        into.rename(store.data)
        node.start()

    def kept(self, name: str) -> Path:
        return self.nodes[name].directory / "data.before"

    def undo_restore(self, name: str) -> None:
        """Undo ``restore_to``. The data of db_g2 is also marked as recovering, as the `restore` role does."""
        if name == "db_g2":
            assert self.stores[name].run("mark", "--directory", self.kept(name)).code == 0
        self.nodes[name].kill()
        shutil.rmtree(self.stores[name].data)
        self.kept(name).rename(self.stores[name].data)
        self.nodes[name].start()

    def adopt(self, epoch: int, *more: str) -> dict[str, object]:
        code, result, stderr = self.region("adopt", "--epoch", str(epoch), *more)
        assert code == 0, (result, stderr)
        return result

    def command(self, *words: str) -> str:
        """Run a `holdfast` command and return its output, whatever its exit code."""
        done = subprocess.run(
            [loaded(), "-m", "holdfast", *words], env=self.env("cp"), capture_output=True, text=True, timeout=60
        )
        return done.stdout + done.stderr

    def holding(self, text: str) -> list[str]:
        """List the keys on all nodes whose fields contain ``text``."""
        found = []
        for name, node in self.nodes.items():
            client = node.client()
            for key in client.scan_iter("*"):
                if client.type(key) == b"hash" and text.encode() in b" ".join(client.hgetall(key).values()):
                    found.append(f"{name} {key.decode()}")
        return found
