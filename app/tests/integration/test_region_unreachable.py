"""When the other region is down or hung, requests stay fast and neither threads nor log lines accumulate."""

from __future__ import annotations

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from holdfast.region.command import POLL_TIMEOUT_SEC

from tests.support.service.cluster import App
from tests.support.service.two_regions import Regions
from tests.support.waiting import wait_for


def family(app: App) -> list[int]:
    """The process ids of the instance: its own and its workers'."""
    own = app.process.pid
    children = Path(f"/proc/{own}/task/{own}/children").read_text().split()
    return [own, *map(int, children)]


def threads(app: App) -> int:
    return sum(len(list(Path(f"/proc/{pid}/task").iterdir())) for pid in family(app))


def threads_at_rest(app: App) -> int:
    """The thread count once it is stable, which excludes the thread of a request that just finished."""
    last = -1
    while last != (last := threads(app)):
        time.sleep(0.5)
    return last


@pytest.mark.parametrize(
    "how", [pytest.param("gone", marks=pytest.mark.long), pytest.param("hangs", marks=pytest.mark.alone)]
)
def test_an_unreachable_standby_adds_no_latency_threads_or_log_lines(regions: Regions, how: str) -> None:
    app = regions.west.run("serve", "cp")
    pulls = regions.west.run("replicate", "ap")
    wait_for("serves", app.ready)
    before = threads_at_rest(app), threads_at_rest(pulls)
    if how == "gone":
        regions.east.kill_nodes()
    else:
        for node in regions.east.nodes.values():
            node.signal(signal.SIGSTOP)
    time.sleep(2)
    lines = len(app.entries()), len(pulls.entries())
    until, count, slow = time.monotonic() + 6, 0, []
    while time.monotonic() < until:
        count += 1
        reply = app.write(f"k{count % 10}", str(count))
        assert reply.status == 200
        if reply.seconds > 0.5:
            slow.append(reply.seconds)
    assert count > 100
    assert len(slow) <= 1, f"slow requests: {slow}. Only one is tolerated, for a stall of the test machine"
    assert (threads_at_rest(app), threads_at_rest(pulls)) == before
    quiet = [e for e in app.entries()[lines[0] :] if e["stream"] == "log"]
    assert (quiet, pulls.entries()[lines[1] :]) == ([], [])


def test_status_waits_for_a_slow_node_of_its_own_region(regions: Regions) -> None:
    """If `region status` gave up sooner, a promotion would mistake a busy host for a lost one."""
    node = regions.west.nodes["db_g2"]
    with ThreadPoolExecutor(1) as pool:
        node.signal(signal.SIGSTOP)
        try:
            asked = pool.submit(regions.west.region, "status")
            time.sleep(POLL_TIMEOUT_SEC + 1)  # longer than the first poll, but well within the retry
        finally:
            node.signal(signal.SIGCONT)
        assert asked.result()[1]["nodes"]["db_g2"]["reachable"]


def test_status_reports_a_hung_node_as_timed_out(regions: Regions) -> None:
    regions.west.nodes["db_g2"].signal(signal.SIGSTOP)
    try:
        seen = regions.west.region("status")[1]["nodes"]
    finally:
        regions.west.nodes["db_g2"].signal(signal.SIGCONT)
    assert seen["db_g2"] == {"reachable": False, "reason": "timeout", "votes": False, "why_not": "unreachable"}
    assert all(seen[name]["reachable"] for name in ("db_g1", "db_g3"))
