"""CP instances behind proxies, and the faults that the linearizability tests inject."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from pathlib import Path
from random import Random

from holdfast_client.processes import children

from tests.support.delay_proxy import NetworkPath, Proxies
from tests.support.service.cluster import App, Cluster
from tests.support.service.histories import Histories
from tests.support.waiting import wait_for

INSTANCES, WRITERS, READERS = 3, 3, 6
#: One-way delays to choose from, in seconds. Most are zero or small, so that a majority of nodes usually replies
#: quickly.
DELAYS = (0.0, 0.0, 0.0, 0.005, 0.03, 0.08)
REGIME_SEC = 0.15
#: The duration and the delay of a read inversion (see Rig._inversion), in seconds. They are long enough for two
#: consecutive reads to fall within one slow write.
INVERSION_SEC, INVERSION_DELAY = 0.6, 0.07


class Rig:
    """Three nodes and three app instances, with a separate proxy for each instance-node pair."""

    def __init__(self, cluster: Cluster, proxies: Proxies, build: str | None, **settings: str) -> None:
        self.cluster = cluster
        self.random = Random(7)
        self.changes = 0
        self.routes: list[dict[str, NetworkPath]] = []
        self.apps: list[App] = []
        for number in range(INSTANCES):
            routes = {name: proxies.path(node.port) for name, node in cluster.nodes.items()}
            nodes = ",".join(f"{name}=127.0.0.1:{route.port}" for name, route in routes.items())
            launch = None if build is None else (str(Path(__file__).with_name("broken_build.py")), build)
            self.routes.append(routes)
            self.apps.append(cluster.run("serve", "cp", f"db_g{number + 1}", launch=launch, NODES=nodes, **settings))
        wait_for("all instances are ready", lambda: all(a.ready() for a in self.apps))

    def clients(self) -> Histories:
        histories = Histories([a.port for a in self.apps], 0.6, 7)
        histories.start(WRITERS, READERS)
        return histories

    def change_lag(self, histories: Histories) -> None:
        """Run one period of lag, alternating between random delays and a read inversion."""
        self.changes += 1
        if self.changes % 2:
            self._random_delays()
            histories.writing = None
            time.sleep(REGIME_SEC)
        else:
            histories.writing = self._inversion()
            time.sleep(INVERSION_SEC)

    def _inversion(self) -> int:
        """Set delays that could make a later read return an older value, and return the index of the writing instance.

        Writes reach one node early. One reader has a fast path to that node, and another reader a slow one.
        """
        writer, near, far = self.random.sample(range(INSTANCES), 3)
        reached = self.random.choice(list(self.cluster.nodes))
        for name in self.cluster.nodes:
            self.routes[writer][name].delay = 0.0 if name == reached else INVERSION_DELAY
            self.routes[near][name].delay = 0.0
            self.routes[far][name].delay = INVERSION_DELAY if name == reached else 0.0
        return writer

    def _random_delays(self) -> None:
        """Give every path a random delay, and add 40 ms to all paths to one node."""
        behind = self.random.choice(list(self.cluster.nodes))
        for routes in self.routes:
            for name, route in routes.items():
                route.delay = self.random.choice(DELAYS) + (0.04 if name == behind else 0.0)

    def whole(self) -> None:
        for routes in self.routes:
            for route in routes.values():
                route.delay, route.request_delay, route.cut = 0.0, 0.0, False

    def delayed(self) -> int:
        return sum(route.delayed for routes in self.routes for route in routes.values())


def kill_node(rig: Rig) -> None:
    node = rig.cluster.nodes[rig.random.choice(list(rig.cluster.nodes))]
    node.kill()
    time.sleep(0.3)
    node.start()


def pause_node(rig: Rig) -> None:
    node = rig.cluster.nodes[rig.random.choice(list(rig.cluster.nodes))]
    node.signal(signal.SIGSTOP)
    time.sleep(rig.random.uniform(0.2, 0.6))
    node.signal(signal.SIGCONT)


def cut_paths(rig: Rig) -> None:
    """Briefly cut one instance off from one node, and another from two. Their requests arrive late."""
    one, other = rig.random.sample(rig.routes, 2)
    names = rig.random.sample(list(rig.cluster.nodes), 2)
    cut = [one[names[0]], other[names[0]], other[names[1]]]
    for route in cut:
        route.cut = True
    time.sleep(rig.random.uniform(0.6, 1.4))
    for route in cut:
        route.cut = False


def kill_worker(rig: Rig) -> None:
    """Kill an instance's worker, which its master then replaces."""
    app = rig.random.choice(rig.apps)
    for pid in children(app.process.pid):
        os.kill(pid, signal.SIGKILL)


FAULTS: tuple[Callable[[Rig], None], ...] = (kill_node, pause_node, cut_paths, kill_worker)
