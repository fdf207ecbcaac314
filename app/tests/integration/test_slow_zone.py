"""An edge hands a slow zone's requests to faster zones, and otherwise leaves them where they are."""

import os
import signal
import subprocess
import sys
import time
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from statistics import median

import pytest

from app.tests.integration.three_zones import (
    Zone,
    delayed_nodes,
    delayed_uplink,
    repeating,
    slow_disk,
    starved,
    three_zones,
)
from tests.support.service.cluster import SRC, TOKENS, Reply, release_options
from tests.support.waiting import wait_for

Fault = Callable[[Zone], AbstractContextManager[None]]
#: A handover must have started by then.
LIMIT_SEC = 15


@pytest.fixture
def directory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("zones")  # short enough for Unix sockets


def write(zone: Zone, key: str = "") -> Reply:
    """Has no body, because HAProxy could retry only a request that arrived in one piece."""
    return zone.request("POST", f"/write/{key or uuid.uuid4()}/value")


def served_by(reply: Reply) -> str:
    return str(reply.headers).partition("HOLDFAST_REPLICA=")[2][:1]


def writes(zone: Zone, seconds: float, stop: Callable[[], object] = lambda: False) -> list[Reply]:
    end, replies = time.monotonic() + seconds, []
    while time.monotonic() < end and not stop():
        replies.append(write(zone))
        time.sleep(0.1)
    return replies


def assert_all_in_service(zones: list[Zone]) -> None:
    for zone in zones:
        assert zone.handover_log() == []
        health = zone.request("GET", "/health")
        assert (health.status, health.json["zone"]) == (200, zone.name)


def test_a_handover_moves_requests_but_not_health_checks_or_forwarded_requests(directory: Path) -> None:
    """Sets the weight in place of handover.lua, and waits for each route, because a busy machine fails checks."""

    def wait_for_route(zone: str, method: str, path: str, headers: dict[str, str] | None = None) -> None:
        wait_for(f"{zone} serves {path}", lambda: served_by(a.request(method, path, headers)) == zone, pause=0.2)

    with three_zones(directory, "cp") as (a, b, _):
        wait_for("the edge reads the header", lambda: a.servers("zone")[0]["last_chk"].startswith("timing:nodes;dur="))
        a.admin("set weight cp_faster_zones/edge_c 1")
        wait_for_route("c", "POST", "/write/key/value")
        wait_for_route("c", "GET", "/read/key", {"Cookie": "HOLDFAST_REPLICA=a-cp-1"})
        wait_for_route("a", "GET", "/read/key", {"X-Holdfast-Forwarded-By": "b"})
        wait_for_route("a", "GET", "/read/key", {"X-Holdfast-Handover": "no"})
        wait_for_route("a", "GET", "/health")
        wait_for_route("a", "GET", "/health/zone")
        wait_for("b learns of it", lambda: b.servers("peer_checks")[0]["last_chk"] == "timing:handover")
        assert not [line for line in a.handover_log() if "failed" in line]


@pytest.mark.long
@pytest.mark.parametrize(
    ("mode", "fault", "older_zones"),
    [("cp", starved, ""), ("cp", starved, "ab"), ("ap", starved, ""), ("ap", slow_disk, ""), ("cp", delayed_nodes, "")],
)
def test_a_slow_zone_hands_over(directory: Path, mode: str, fault: Fault, older_zones: str) -> None:
    settings = {name: release_options(directory, "f1c6e9dd") for name in older_zones}
    with three_zones(directory, mode, **settings) as (a, b, c):
        assert {served_by(reply) for reply in writes(a, 8)} == {"a"}
        with fault(a), ThreadPoolExecutor() as pool:
            started = time.monotonic()
            before = pool.submit(writes, a, LIMIT_SEC, lambda: a.chosen() == {"b", "c"})
            wait_for("the handover", lambda: a.chosen() == {"b", "c"}, LIMIT_SEC, pause=0.1)
            seconds = time.monotonic() - started
            after = writes(a, 8)
        assert {reply.status for reply in after} == {200}
        assert {served_by(reply) for reply in after} in ([{"b", "c"}] if mode == "cp" else [{"b"}, {"c"}])
        assert_all_in_service([b, c])
        slow, fast = (1000 * median(reply.seconds for reply in replies) for replies in (before.result(), after))
        print(f"RESULT handover after {seconds:.1f} s; median write {slow:.0f} ms before, {fast:.0f} ms after")


@pytest.mark.long
def test_a_handover_does_not_hide_a_slow_zone_from_the_canary(directory: Path) -> None:
    def probe(*arguments: str | Path) -> int:
        command = [sys.executable, "-m", "holdfast", "probe", *arguments]
        return subprocess.run(command, env=os.environ | {"PYTHONPATH": str(SRC)}, timeout=120).returncode

    def canary(name: str, *options: str) -> int:
        targets = [f"--target={zone.name}/cp=https://127.0.0.1:{zone.port}" for zone in (a, b)]
        access = ["--token-file", directory / "token", "--ca-file", a.directory / "tls/ca.pem"]
        assert probe("run", *targets, *access, "--rate=5", "--duration=8", "--out", directory / name, *options) == 0
        return probe("canary", directory / name, "--changed=a")

    (directory / "token").write_text(TOKENS["boss"])
    with three_zones(directory, "cp") as (a, b, _), delayed_nodes(a):
        wait_for("the handover", lambda: a.chosen() == {"b", "c"})
        assert canary("as-a-client") == 0
        assert canary("as-a-rollout", "--no-handover") in (3, 4)


@pytest.mark.long
def test_a_zone_comes_back_once_and_only_when_it_has_recovered(directory: Path) -> None:
    with three_zones(directory, "cp") as (a, _, _):
        with starved(a):
            wait_for("the handover", a.chosen, pause=0.1)
            assert {served_by(reply) for reply in writes(a, 70)} == {"b", "c"}  # longer than the hold time
        assert {reply.status for reply in writes(a, 90, lambda: not a.chosen())} == {200}
        assert {served_by(reply) for reply in writes(a, 8)} == {"a"}
        assert len(a.handover_log()) == 4  # a start and an end per peer


@pytest.mark.long
def test_when_the_peers_die_no_write_is_repeated_and_the_slow_zone_serves(directory: Path) -> None:
    with three_zones(directory, "cp") as (a, b, c), delayed_nodes(a), ThreadPoolExecutor() as pool:
        wait_for("the handover", lambda: a.chosen() == {"b", "c"})
        workers = [peer.pids()[0] for peer in (b, c)]
        for worker in workers:
            os.kill(worker, signal.SIGSTOP)
        pending = pool.submit(write, a)
        [first] = wait_for("it is in flight", lambda: [peer for peer in (b, c) if in_flight(peer)])
        first.edge.kill()
        for worker in workers:
            os.kill(worker, signal.SIGCONT)
        assert (pending.result().status, pending.result().code) == (502, "outcome_unknown")
        assert Counter(row["stot"] for row in a.servers("faster_zones")) == {"0": 1, "1": 1}
        for peer in (b, c):
            peer.edge.kill()
        wait_for("the handover ends", lambda: not a.chosen(), seconds=10)
        assert served_by(write(a)) == "a"


def in_flight(zone: Zone) -> bool:
    return zone.servers("writes")[0]["scur"] == "1"


@pytest.mark.long
@pytest.mark.parametrize("fault", [delayed_nodes, slow_disk])
def test_nothing_moves_when_all_zones_are_slow(directory: Path, fault: Fault) -> None:
    with three_zones(directory, "cp") as (a, b, c), fault(a), fault(b), fault(c):
        assert median(reply.seconds for reply in writes(a, LIMIT_SEC)) > 0.3
        assert_all_in_service([a, b, c])


@pytest.mark.long
def test_instances_that_fail_every_readiness_check_remain_the_last_resort(directory: Path) -> None:
    with three_zones(directory, "cp") as (a, b, c):
        for zone in (a, b, c):
            zone.to_app.request_delay = 2
        wait_for(
            "no zone is ready", lambda: all(r["status"] == "DOWN" for r in a.servers("zone") + a.servers("peer_checks"))
        )
        assert {reply.status for reply in writes(a, LIMIT_SEC)} == {200}
        assert [zone.handover_log() for zone in (a, b, c)] == [[], [], []]


@pytest.mark.long
@pytest.mark.parametrize("fault", [slow_disk, delayed_uplink])
def test_cp_requests_stay_if_the_detour_gains_nothing(directory: Path, fault: Fault) -> None:
    with three_zones(directory, "cp") as zones, fault(zones[0]):
        assert {served_by(reply) for reply in writes(zones[0], LIMIT_SEC)} == {"a"}
        assert_all_in_service(zones)


@pytest.mark.long
def test_a_hot_key_moves_nothing(directory: Path) -> None:
    statuses = set()

    def swap(zone: Zone) -> None:
        version = zone.request("GET", "/v1/kv/hot").headers.get("ETag", "*")
        statuses.add(zone.request("PUT", "/v1/kv/hot", {"If-Match": version}).status)

    with three_zones(directory, "cp") as (a, b, c):
        assert write(a, "hot").status == 200
        with repeating(lambda: swap(a), threads=24), repeating(lambda: swap(b), threads=2):
            assert {served_by(reply) for reply in writes(a, LIMIT_SEC)} == {"a"}
        assert statuses >= {200, 412}
        assert_all_in_service([a, b, c])


@pytest.mark.long
def test_a_full_store_moves_nothing(directory: Path) -> None:
    with three_zones(directory, "cp") as zones:
        for zone in zones:
            zone.node.client().config_set("maxmemory", 1)
        assert {(reply.status, served_by(reply)) for reply in writes(zones[0], LIMIT_SEC)} == {(503, "a")}
        assert_all_in_service(zones)
