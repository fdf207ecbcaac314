"""Each CP key is linearizable on real nodes, under changing network delays, kills, pauses and partitions.

Kills alone prove nothing, because a dead node cannot return an old value. Only a live node that lags exposes a faulty
read. As negative controls, the harness must catch a build that reads from one node, and a build that skips write-back.
"""

from __future__ import annotations

import time

import pytest

from app.tests.integration.broken_build import BUILDS
from app.tests.integration.fault_rig import (
    FAULTS,
    Rig,
)
from tests.support.delay_proxy import Proxies
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for

SOUND_SEC, CONTROL_SEC = 20.0, 90.0
#: The minimum number of writes, and how long a slow machine may take to reach it.
WRITES, SLOW_SEC = 150, 120.0


def test_every_key_is_linearizable_under_lag_kills_pauses_and_cuts(cluster: Cluster, proxies: Proxies) -> None:
    rig = Rig(cluster, proxies, None)
    histories = rig.clients()
    done: list[str] = []
    started, next_fault = time.monotonic(), 0.0
    while time.monotonic() < started + (SOUND_SEC if histories.outcomes["write 200"] >= WRITES else SLOW_SEC):
        rig.change_lag(histories)
        if time.monotonic() > next_fault:
            fault = FAULTS[len(done) % len(FAULTS)]
            fault(rig)
            done.append(fault.__name__)
            next_fault = time.monotonic() + 0.4
    histories.stop()
    rig.whole()
    wait_for("all instances are ready", lambda: all(a.ready() for a in rig.apps))
    for app in rig.apps:
        wait_for("every key is answered", lambda a=app: histories.read_all(a.port) == len(histories.ops))
    assert histories.problem() is None
    operations = sum(map(len, histories.ops.values()))
    held = sum(route.held for routes in rig.routes for route in routes.values())
    print(f"{operations} operations, {len(histories.ops)} keys, {dict(histories.outcomes)}, {len(done)} faults")
    print(f"{rig.delayed()} messages delayed, {held} held by a cut")
    assert operations > 800
    assert len(histories.ops) > 20
    assert histories.outcomes["write 200"] >= WRITES
    assert rig.delayed() > 300
    assert held > 5
    assert {f.__name__ for f in FAULTS} <= set(done)
    failed = sum(n for outcome, n in histories.outcomes.items() if outcome.split()[1] not in ("200", "404"))
    assert failed > 2, "the faults must make some requests fail"


@pytest.mark.parametrize("build", BUILDS)
def test_negative_control_a_broken_build_is_caught(cluster: Cluster, proxies: Proxies, build: str) -> None:
    rig = Rig(cluster, proxies, build)
    histories = rig.clients()
    started = time.monotonic()
    problem = None
    while problem is None and time.monotonic() < started + CONTROL_SEC:
        rig.change_lag(histories)
        problem = histories.problem()
    seconds = time.monotonic() - started
    histories.stop()
    assert problem is not None, f"{build}: no violation in {seconds:.0f} s, {dict(histories.outcomes)}"
    print(f"{build}: found after {seconds:.1f} s, {sum(map(len, histories.ops.values()))} operations: {problem}")
