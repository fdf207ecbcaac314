"""Measures applications' downtime and lost writes in a power loss, a partition and a switchover, with 80 ms between the
regions.

Needs a lab with a witness. Each test starts and ends with east active.
"""

import contextlib
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from holdfast_cli.lab import hosts
from holdfast_cli.lab.drill import power_on
from holdfast_cli.progress import Report
from holdfast_client import OutcomeUnknown

from tests.support.figures import publish
from tests.support.lab.access import PORTS
from tests.support.lab.applications import TIMEOUT_SECONDS, holdfast_client, running
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.regions import assert_passed, runbook, set_delay
from tests.support.waiting import wait_on_lab

ROUND_TRIP_MS, DNS_TTL_SECONDS = 80, 3
#: Drill options with a low request rate. The drill's default of 100 writes a second, plus 30 from the applications,
#: would saturate two cores and distort the results.
DRILL = {"drill": True, "drill_writes_per_second": 20, "drill_reads_per_second": 5}
HOST = {"east": "lab-a1", "west": "lab-dr1"}
CONNECT = (
    "import socket, sys, time; t = time.monotonic(); socket.create_connection((sys.argv[1], 5001), 5); "
    "print(time.monotonic() - t)"
)
EDGE_CONFIG = "/etc/holdfast/edge/haproxy.cfg"


def round_trip_ms(lab, to: str) -> float:
    seconds = [
        float(lab.host("lab-a1").check_output("python3 -c %s %s", CONNECT, lab.hosts[to]["address"])) for _ in range(5)
    ]
    return 1000 * statistics.median(seconds)


def test_lab_delay_adds_latency_between_hosts_and_can_be_removed(lab):
    for regions, zones in ((100, 40), (0, 0)):
        set_delay(regions, zones)
        assert regions <= round_trip_ms(lab, "lab-dr1") < regions + 20
        assert zones <= round_trip_ms(lab, "lab-b1") < zones + 20


@pytest.fixture(scope="module")
def applications(lab):
    set_delay(ROUND_TRIP_MS)
    wait_until_ready(lab)
    with running(lab) as started:
        wait_until_served(started)
        yield started
    set_delay(0)


def wait_until_served(applications) -> None:
    now = time.time()
    wait_on_lab(
        "every application is served", lambda: all(application.acknowledged(now) for application in applications), 60
    )


def opening_time(lab, region: str, mode: str, give_up: threading.Event) -> float | None:
    """Poll the region by IP address, bypassing DNS.

    Return the time of its first acknowledged write, or None once `give_up` is set.
    """
    client, url = lab.client(), f"https://{lab.hosts[HOST[region]]['address']}:{PORTS[mode]}/v1/kv/opened"
    while not give_up.wait(0.25):
        with contextlib.suppress(OSError):
            if client.put(url, data="v", timeout=2).ok:
                return time.time()
    return None


def drill(lab, applications, name: str, to: str, follow_seconds: float, **options) -> tuple[dict, dict[str, list]]:
    """Run a drill.

    Assert that every application recovers within `follow_seconds` after region `to` starts accepting writes.

    Return the drill's record and each application's lost writes.
    """
    since, give_up = time.time(), threading.Event()
    with ThreadPoolExecutor() as pool:
        opened = {mode: pool.submit(opening_time, lab, to, mode, give_up) for mode in PORTS}
        try:
            done, record = runbook(name, to=to, **DRILL, **options)
        finally:
            give_up.set()
    print(f"\nRESULT {name} {options}")
    assert_passed(done, record)
    wait_until_served(applications)
    lost, late = {}, {}
    for one in applications:
        lost[one.name] = one.missing(lab, lab.hosts[HOST[to]]["address"], since)
        late[one.name] = one.acknowledged(opened[one.mode].result())[0].ended - opened[one.mode].result()
        figures = f"down for {one.downtime(since):.1f} s, served {late[one.name]:.1f} s after {to} opened"
        print(f"RESULT   {one.name:<20} {figures}, {len(one.errors(since))} errors, {len(lost[one.name])} writes lost")
    assert max(late.values()) <= follow_seconds, late
    for one in applications:
        if one.library is holdfast_client:  # only the one write in flight may fail
            assert [type(error) for error in one.errors(since)] in ([], [OutcomeUnknown]), one.error_log(since)
    return record, lost


@pytest.mark.parametrize("fault", ["power", "link"])
@pytest.mark.parametrize("by", [{}, {"by": "agents"}], ids=["manual", "automatic"])
def test_applications_follow_a_failover_and_the_switchover_back(lab, applications, fault, by):
    assert round_trip_ms(lab, "lab-dr1") >= ROUND_TRIP_MS
    switch = f"holdfast region auto {'on' if by else 'off'}"
    wait_on_lab(switch, lambda: lab.host("lab-a1").run(switch).rc == 0, 90)
    since = time.time()

    # After a power loss, a client with a cached DNS answer times out on each of east's three addresses in turn.
    follow_seconds = DNS_TTL_SECONDS + 2 + (3 * TIMEOUT_SECONDS if fault == "power" else 0)
    failover, lost = drill(lab, applications, "dr_failover", "west", follow_seconds, fault=fault, **by)
    row = {
        "fault and failover": f"{'power loss' if fault == 'power' else 'link cut'}, {'automatic' if by else 'manual'}",
        "downtime": f"{max(one.downtime(since) for one in applications):.1f} s",
        "RTO": f"{failover['rto_seconds']:.1f} s",
        "RPO": f"{failover['loss_window_seconds']:.1f} s",
        "applications' lost writes": str(sum(map(len, lost.values()))),
    }
    if fault == "link":
        assert all(lost.values()) and failover["lost_acked_total"] > 0
        times = [write.ended for writes in lost.values() for write in writes]
        assert failover["loss_window_seconds"] >= max(times) - min(times) - 1, (
            "the report understates what the applications lost"
        )
    else:
        assert failover["loss_window_seconds"] < 2

    if fault == "power":
        power_on(Report("distance", 1), hosts.existing(), "east")
    failback, lost = drill(lab, applications, "dr_failback", "east", DNS_TTL_SECONDS + 2, replay="safe")
    assert failback["lost_acked_total"] == 0 and not any(lost.values())
    assert not [write for one in applications for write in one.missing(lab, lab.hosts["lab-a1"]["address"], since)], (
        "replay lost writes"
    )
    recovered = failback["facts"]["unreplicated_writes"]
    print(f"RESULT   {recovered}")
    assert recovered["recovered"] > 0 or fault == "power"
    publish("distance", row)


def test_the_drill_fails_if_the_fenced_edges_keep_their_connections(lab):
    """Negative control: removes `Connection: close` from east's edges.

    West's edges keep it, so switching back to east passes.
    """
    reload = "docker exec edge bash -c 'kill -USR2 1'"
    for name in lab.serving:
        lab.host(name).check_output(
            f"sed --in-place=.intact '/set-header Connection close/d' {EDGE_CONFIG} && {reload}"
        )
    try:
        done, record = runbook("dr_failback", to="west", replay="none", **DRILL)
    finally:
        for name in lab.serving:
            lab.host(name).check_output(f"mv {EDGE_CONFIG}.intact {EDGE_CONFIG} && {reload}")
    print(record["reasons"])
    assert done.returncode != 0 and record["verdict"] == "failed"
    clients = [client for mode in record["measurement"]["faces"].values() for client in mode["clients"].values()]
    assert (
        sorted((client["keep_alive"], bool(client["stuck"])) for client in clients)
        == [(False, False)] * 2 + [(True, True)] * 2
    )
    assert_passed(*runbook("dr_failback", to="east", replay="none", **DRILL))
