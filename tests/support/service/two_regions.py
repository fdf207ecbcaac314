"""Two regions of three nodes each: west is active, the nodes of east are replicas of its nodes of the same names."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

from tests.support.delay_proxy import NetworkPath, Proxies
from tests.support.service.cluster import PASSWORD, Cluster, Servers, Tls, program
from tests.support.waiting import wait_for

NAMES = ("db_g1", "db_g2", "db_g3")
#: The bound for what the docs call "within seconds". Each process polls the other region once a second.
WITHIN_SECONDS = 10
FAST = ["repl-diskless-sync-delay 0", "repl-ping-replica-period 1", "repl-timeout 5"]


class Region(Cluster):
    """One region. ``peers``: the ports of the other region's nodes, or empty for a single-region deployment."""

    def __init__(self, root: Path, name: str, tls: Tls | None = None) -> None:
        root.mkdir()
        super().__init__(root, tls)
        self.name = name
        self.peers: dict[str, int] = {}
        self.settings: dict[str, str] = {}
        for node in self.nodes.values():
            node.extra = list(FAST)

    def env(self, mode: str, local: str = "db_g1", **extra: str) -> dict[str, str]:
        peers = ",".join(f"{n}=127.0.0.1:{port}" for n, port in self.peers.items())
        return super().env(mode, local, **{"REGION": self.name, "PEER_NODES": peers, **self.settings, **extra})

    def region(
        self, *arguments: str, launch: tuple[str, ...] | None = None, **extra: str
    ) -> tuple[int, dict[str, Any], str]:
        done = subprocess.run(
            [*program(launch), "region", *arguments],
            env=self.env("cp", **extra),
            capture_output=True,
            text=True,
            timeout=60,
        )
        assert done.returncode != 1, done.stderr
        return done.returncode, json.loads(done.stdout) if done.stdout else {}, done.stderr

    def guard(self, name: str) -> dict[str, str]:
        held = self.nodes[name].client().hgetall("holdfast:guard")
        return {k.decode(): v.decode() for k, v in held.items()}

    def states(self) -> list[str]:
        return [self.guard(n).get("state", "") for n in NAMES]

    def await_settled(self) -> None:
        """Wait for the replicator to settle a promoted region.

        While it changes the guards, a write may fail and `region compare` refuses to run.
        """
        wait_for("settled", lambda: self.states() == ["member"] * len(NAMES))

    def kill_nodes(self) -> None:
        for node in self.nodes.values():
            node.kill()


class Regions(Servers):
    """An active region (west) and its standby (east), connected through proxies that tests can cut.

    ``cables`` carry replication between each east node and its primary. ``to_west`` and ``to_east`` connect each
    region's holdfast processes to the other region's nodes.
    """

    def __init__(self, root: Path) -> None:
        self.proxies = Proxies()
        self.west, self.east = Region(root / "west", "west"), Region(root / "east", "east")
        self.cables: dict[str, NetworkPath] = {n: self.proxies.path(self.west.nodes[n].port) for n in NAMES}
        self.to_west: dict[str, NetworkPath] = {n: self.proxies.path(self.west.nodes[n].port) for n in NAMES}
        self.to_east: dict[str, NetworkPath] = {n: self.proxies.path(self.east.nodes[n].port) for n in NAMES}
        self.west.peers = {n: c.port for n, c in self.to_east.items()}
        self.east.peers = {n: c.port for n, c in self.to_west.items()}

    def start(self) -> None:
        self.west.start()
        for name, node in self.east.nodes.items():
            node.extra = [
                *FAST,
                f"replicaof 127.0.0.1 {self.cables[name].port}",
                "masteruser tester",
                f"masterauth {PASSWORD}",
                "replica-serve-stale-data no",
                "replica-read-only yes",
            ]
            node.start(wait=False)
        for name in NAMES:
            wait_for(f"{name} is a copy", lambda n=name: self.linked(n))

    def stop(self) -> None:
        self.west.stop()
        self.east.stop()
        self.proxies.stop()

    def linked(self, name: str) -> bool:
        """Whether the replica is connected and fully caught up."""
        try:
            here = self.east.nodes[name].client().info("replication")
            there = self.west.nodes[name].client().info("replication")
        except Exception:  # noqa: BLE001
            return False
        return here.get("master_link_status") == "up" and here["slave_repl_offset"] == there["master_repl_offset"]

    def in_step(self) -> None:
        for name in NAMES:
            wait_for(f"{name} is in step", lambda n=name: self.linked(n))

    def cut_regions(self, cut: bool = True) -> None:
        """Cut or restore the links from each region's processes to the other region's nodes."""
        for cable in (*self.to_west.values(), *self.to_east.values()):
            cable.cut = cut

    def detach(self) -> None:
        """Run REPLICAOF NO ONE on east's nodes, and change their configuration so that a restart does not undo it."""
        for node in self.east.nodes.values():
            node.client().execute_command("REPLICAOF", "NO", "ONE")
            node.extra = list(FAST)

    def fail_over(self, epoch: int = 2, *more: str) -> None:
        self.detach()
        code, result, stderr = self.east.region("promote", "--epoch", str(epoch), *more)
        assert code == 0, (result, stderr)
