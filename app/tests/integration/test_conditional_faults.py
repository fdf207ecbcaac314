"""Conditional writes stay correct on real nodes under kills, pauses, partitions and one-way delays."""

from __future__ import annotations

import contextlib
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import cycle
from random import Random

import pytest

from app.tests.integration.conditional_clients import Lock, Mix, SharedCounter, ask
from app.tests.integration.fault_rig import FAULTS, Rig, kill_node, pause_node
from tests.support.service.cluster import release_options
from tests.support.waiting import wait_for

#: Delays in seconds: towards the node only, and in both directions.
ONE_WAY, BOTH_WAYS = (0.0, 0.0, 0.005, 0.04), (0.0, 0.0, 0.0, 0.005)


class Clients:
    """Runs mixed-operation, counter and lock clients against every app instance."""

    def __init__(self, rig: Rig) -> None:
        self.rig, self.mix, self.counter, self.lock = rig, Mix(), SharedCounter(), Lock()

    @contextlib.contextmanager
    def running(self):
        over, kinds = threading.Event(), (self.mix, self.mix, self.counter, self.lock)

        def work(client, app, rnd):
            while not over.wait(rnd.uniform(0, 0.03)):
                client.step(app, rnd)

        pairs = [(client, app) for client in kinds for app in self.rig.apps]
        with ThreadPoolExecutor(len(pairs)) as pool:
            running = [pool.submit(work, *pair, Random(number)) for number, pair in enumerate(pairs)]
            try:
                yield
            finally:
                over.set()
                self.rig.whole()
        for one in running:
            one.result()

    def change_lag(self) -> None:
        for route in (route for routes in self.rig.routes for route in routes.values()):
            route.request_delay, route.delay = self.rig.random.choice(ONE_WAY), self.rig.random.choice(BOTH_WAYS)
        time.sleep(0.25)

    def fewest(self) -> int:
        mixed = (self.mix.outcomes[f"{kind} 200"] for kind in ("conditional", "plain", "read"))
        return min(*mixed, self.mix.outcomes["conditional 412"], self.counter.increments.total(), len(self.lock.held))

    def problems(self) -> list[str | None]:
        app = self.rig.apps[0]
        for key in list(self.mix.ops):
            wait_for(f"{key} is answered", lambda key=key: self.mix.read(app, key))
        total = wait_for("the counter is answered", lambda: (got := ask(app, "GET", "counter")).status == 200 and got)
        return [self.mix.problem(), self.counter.problem(total.json["total"]), self.lock.problem()]


@pytest.mark.parametrize(
    ("faults", "least"),
    [((kill_node, pause_node), 5), pytest.param(FAULTS * 4, 100, marks=pytest.mark.long)],
    ids=("short", "long"),
)
def test_the_history_is_linearizable_the_counter_exact_and_the_lock_exclusive(cluster, proxies, faults, least):
    clients = Clients(Rig(cluster, proxies, None, DATA_FORMAT="2"))
    with clients.running():
        for done, fault in enumerate(cycle(faults)):
            clients.change_lag()
            if done >= len(faults) and clients.fewest() >= least:
                break
            assert done < 200, f"too little progress: {dict(clients.mix.outcomes)}"
            fault(clients.rig)
            clients.change_lag()
    assert clients.problems() == [None, None, None]
    assert clients.rig.delayed() > 10 * least
    assert not [outcome for outcome in clients.mix.outcomes if outcome.endswith((" 400", " 500"))]
    print(
        dict(clients.mix.outcomes), clients.counter.increments.total(), "increments", len(clients.lock.held), "grants"
    )


@pytest.mark.long
def test_the_last_release_shares_keys_with_this_one_and_takes_over_after_a_rollback(cluster, proxies, tmp_path):
    rig = Rig(cluster, proxies, None, DATA_FORMAT="2")
    rig.apps[0].stop()
    nodes = ",".join(f"{name}=127.0.0.1:{route.port}" for name, route in rig.routes[0].items())
    old = rig.apps[0] = cluster.run("serve", "cp", NODES=nodes, DATA_FORMAT="2", **release_options(tmp_path))
    clients = Clients(rig)

    def increments(least: int) -> bool:
        clients.change_lag()
        return clients.fewest() >= 15 and all(clients.counter.increments[str(app.port)] >= least for app in rig.apps)

    with clients.running():
        wait_for("every instance has made progress", lambda: increments(5), 180)
    while rig.apps != [old]:
        rig.apps.pop().stop()
    before = clients.counter.increments[str(old.port)]
    with clients.running():
        wait_for("the last release goes on alone", lambda: increments(before + 5))
    assert clients.problems() == [None, None, None]


@pytest.mark.long
def test_negative_control_each_check_catches_a_build_that_ignores_promises(cluster, proxies):
    clients = Clients(Rig(cluster, proxies, "no_promises", DATA_FORMAT="2"))
    for _round in range(30):
        with clients.running():
            for _change in range(12):
                clients.change_lag()
        if all(problems := clients.problems()):
            break
    assert all(problems), [bool(problem) for problem in problems]
