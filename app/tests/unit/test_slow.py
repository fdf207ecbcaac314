"""`holdfast slow`: diagnosis, plans to take components out of service, and parsing of the measurements."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.slow import readings
from holdfast.slow.diagnosis import diagnose
from holdfast.slow.figures import HERE, READY, RUNS, STOPPED, VOTES, HostSample, summarize_times
from holdfast.slow.parts import parts
from holdfast.slow.plan import Refused, return_to_service, take_out
from holdfast.slow.report import text

NODES = {"a1": "db_g1", "b1": "db_g2", "c1": "db_g3"}
REPLICAS = ("app_cp_1", "app_cp_2", "app_ap_1", "app_ap_2")


def took(average: float) -> dict[str, float]:
    return {"average": average, "median": average, "worst": 2 * average, "tried": 20, "lost": 0}


def host(name: str) -> HostSample:
    """A healthy host's sample."""
    return HostSample(
        "east",
        True,
        {NODES[name]: VOTES, "app_replicate": RUNS, "edge": RUNS} | dict.fromkeys(REPLICAS, READY),
        {one: {"requests": 40, "running": 1, "average": 6, "p50": 5, "p99": 30} for one in REPLICAS},
        {"queue": 0, "connect": 0.4, "response": 6, "total": 7},
        dict.fromkeys(NODES.values(), took(0.3)),
        dict.fromkeys(NODES.values(), took(0.9)),
        {NODES[name]: {"sync": 1.5, "rewriting": 0, "slow commands": 0}},
        {"pressure": 5, "waited for": 1, "busy": 3, "load": 0.5, "processors": 2, "stolen": 0},
    )


def region(**changed: dict[str, Any]) -> dict[str, HostSample | None]:
    """Samples of three hosts, with per-host overrides."""
    return {name: replace(host(name), **changed.get(name, {})) for name in NODES}


def client_report(longest: float, accepted: int = 100) -> dict[str, Any]:
    latency = {"count": accepted, "p50": 4.0, "max": longest}
    return {"cp": {"operations": {"write": {"offered": 100, "accepted": accepted, "latency_ms": latency}}}}


def slow_replica(average: float, requests: int = 40, p99: float = 40) -> dict[str, Any]:
    mine = {"requests": requests, "average": average, "p50": average, "p99": p99}
    return {"replicas": host("a1").replicas | {"app_cp_1": mine}}


SLOW_READS = {"reads": {"db_g1": took(0.9), "db_g2": took(210), "db_g3": took(0.9)}}
SLOW_DISK = {"nodes": {"db_g2": {"sync": 190, "rewriting": 1}}}
BUSY = {"host": {"pressure": 80}}
FAR = {"ways": {"db_g1": took(0.1), "db_g2": took(120), "db_g3": took(130)}}


@pytest.mark.parametrize(
    ("changed", "out", "message"),
    [
        (dict.fromkeys(NODES, SLOW_READS), "b1/db_g2", "210 ms, versus 0.6 ms"),
        (dict.fromkeys(NODES, SLOW_READS) | {"b1": SLOW_READS | SLOW_DISK}, "b1/db_g2", "The disk of b1/db_g2 is slow"),
        (dict.fromkeys(NODES, SLOW_READS) | {"b1": SLOW_READS | SLOW_DISK}, "b1/db_g2", "being rewritten"),
        (dict.fromkeys(NODES, SLOW_READS) | {"b1": SLOW_READS | BUSY}, "b1", "CPU of b1"),
        ({"a1": slow_replica(300)}, "a1/app_cp_1", "300 ms, versus 6.0 ms"),
        ({"a1": slow_replica(12, 400, 700)}, "a1/app_cp_1", "in 700 ms"),
        ({"a1": slow_replica(300), "b1": SLOW_DISK}, "b1/db_g2", "The disk"),  # the root cause wins
        (
            {"a1": slow_replica(900), "b1": SLOW_DISK},
            "a1/app_cp_1",
            "app instance",
        ),  # the disk is not slow enough to explain the instance's 900 ms
        ({"c1": {"edge": {"queue": 90, "connect": 1, "response": 6, "total": 97}}}, "c1", "The edge of c1"),
    ],
)
def test_the_root_cause_of_the_latency_is_named(changed: dict[str, Any], out: str, message: str) -> None:
    verdict = diagnose(parts(region(**changed), client_report(400)))
    assert (verdict.out, message in verdict.what) == (out, True), verdict
    assert f"runbooks/find_slow.yml -i inventories/<env> -e out={out} -e '{{reason: " in verdict.next


@pytest.mark.parametrize(("sync_ms", "kind"), [(80, "node"), (400, "disk")])
def test_a_hung_node_is_blamed_unless_its_disk_is_slow_enough_to_explain_it(sync_ms, kind):
    hung = {"reads": host("a1").reads | {"db_g2": took(2500)}}
    verdict = diagnose(parts(region(a1=hung, c1=hung, b1=hung | {"nodes": {"db_g2": {"sync": sync_ms}}})))
    assert (verdict.slow.kind, verdict.out) == (kind, "b1/db_g2")


def test_a_zone_is_named_if_all_network_paths_to_it_are_slow() -> None:
    """A network path counts as slow only if the hosts at both ends measure it as slow."""
    there = {n: {"ways": host(n).ways | {"db_g1": took(125)}} for n in ("b1", "c1")}
    verdict = diagnose(parts(region(a1=FAR, **there)))
    assert verdict.out == "a1"
    assert "The network a1 - " in verdict.what
    assert diagnose(parts(region(a1=FAR))).slow is None


@pytest.mark.parametrize(
    ("changed", "client", "message"),
    [
        ({}, client_report(20), "latency is 20 ms"),
        # Eight times slower than its peers, but the absolute difference is too small to report.
        ({"a1": slow_replica(50)}, client_report(60), "Nothing is slow now"),
        ({"a1": BUSY}, client_report(20), "Nothing is slow now"),  # a busy CPU that delays nothing
        (
            {"b1": {"reads": {}}, "a1": {"reads": {}}, "c1": {"reads": {"db_g3": took(1)}}},
            {},
            "from a1/db_g1, b1/db_g2, and",
        ),
        ({}, client_report(900), "overloaded"),
        ({}, client_report(20, accepted=98), "fail (cp write)"),
        ({}, {}, "not measured"),
    ],
)
def test_no_component_is_named_if_none_stands_out(
    changed: dict[str, Any], client: dict[str, Any], message: str
) -> None:
    verdict = diagnose(parts(region(**changed), client))
    assert verdict.slow is None
    assert message in verdict.what


def test_a_second_slow_component_does_not_mask_the_first() -> None:
    both = {"reads": {"db_g1": took(200), "db_g2": took(210), "db_g3": took(0.9)}}
    assert diagnose(parts(region(**dict.fromkeys(NODES, both)))).out == "b1/db_g2"


def test_the_table_shows_missing_measurements() -> None:
    west = replace(host("a1"), region="west", serves=False)
    looks = region(a1={"edge": {}, "nodes": {}, "host": {}}) | {"b1": None, "d1": west}
    output = text(parts(looks), looks)
    rows = [line.split() for line in output.splitlines()]
    assert ["edge", "a1/edge", "not", "measured", "no", "metrics"] in rows
    assert "Not measured: b1 " in output
    assert "Skipped: west" in output
    assert "d1" not in output
    assert "No region is active" in text([], {"d1": west})


def test_a_single_host_run_suggests_the_runbook_for_all_hosts() -> None:
    verdict = diagnose(parts({HERE: replace(host("a1"), **SLOW_READS)}))
    assert "The node db_g2 is slow" in verdict.what
    assert "out=" not in verdict.next
    verdict = diagnose(parts({HERE: host("a1")}))
    assert ("from this host" in verdict.what, "find_slow.yml" in verdict.next) == (True, True)


def stopped(name: str, *containers: str) -> dict[str, Any]:
    return {"states": host(name).states | dict.fromkeys(containers, STOPPED)}


ZONE = ("app_ap_1", "app_ap_2", "app_cp_1", "app_cp_2", "app_replicate")


def test_a_redundant_component_can_be_taken_out() -> None:
    assert take_out("a1/app_cp_1", region()).replicas == ("app_cp_1",)
    assert take_out("a1/db_g1", region()).nodes == ("db_g1",)
    zone = take_out("a1", region())
    assert (zone.host, zone.nodes, zone.replicas) == ("a1", ("db_g1",), ZONE)
    assert return_to_service("a1", region(a1=stopped("a1", "app_cp_1"))) == zone


@pytest.mark.parametrize(
    ("part", "samples", "message"),
    [
        ("a9", region(), "Unknown host a9"),
        ("a1/edge", region(), "edge. Choose one of db_g1, app_ap_1"),
        ("a1", region() | {"a1": None}, "ssh a1 sudo holdfast slow"),
        ("a1/db_g1", region(a1=stopped("a1", "db_g1")), "-e back=a1/db_g1"),
        ("a1/db_g1", region(b1=stopped("b1", "db_g2")), "3 nodes (still voting: c1/db_g3)"),
        ("a1/db_g1", region() | {"b1": None}, "3 nodes (still voting: c1/db_g3)"),
        ("a1", region(b1=stopped("b1", "db_g2")), "no quorum"),
        ("a1/app_cp_1", {"a1": replace(host("a1"), **stopped("a1", "app_cp_2"))}, "no cp app instance"),
        ("a1", region(b1=stopped("b1", *ZONE), c1=stopped("c1", "app_ap_1", "app_ap_2")), "no ap app instance"),
        ("a1", region(a1={"serves": False}), "east is not the active"),
    ],
)
def test_a_required_or_unknown_component_cannot_be_taken_out(
    part: str, samples: dict[str, HostSample | None], message: str
) -> None:
    with pytest.raises(Refused) as reason:
        take_out(part, samples)
    assert message in str(reason.value)


def test_a_running_component_cannot_be_returned_to_service() -> None:
    with pytest.raises(Refused, match="a1 is not out"):
        return_to_service("a1", region())


def test_timed_out_attempts_count_towards_the_average() -> None:
    assert summarize_times([1, 1, 2500, 1], 1) == {"average": 625.75, "median": 1, "worst": 2500, "tried": 4, "lost": 1}
    assert summarize_times([2500, 2500], 2) == {"unanswered": 2}


METRICS = """\
app_request_latency_seconds_bucket{{le="0.01",mode="cp",operation="read"}} {}
app_request_latency_seconds_bucket{{le="0.1",mode="cp",operation="read"}} {}
app_request_latency_seconds_bucket{{le="+Inf",mode="cp",operation="read"}} {}
app_request_latency_seconds_sum{{mode="cp",operation="read"}} {}
app_requests_running {}
"""


def test_instance_latency_covers_only_requests_between_the_two_scrapes() -> None:
    before, after = METRICS.format(1000, 1000, 1000, 5, 0), METRICS.format(1050, 1100, 1100, 9, 3)
    figures = readings.replica(before, after)
    assert figures["p99"] == pytest.approx(98.2)
    assert (figures["requests"], figures["running"], figures["average"], figures["p50"]) == (100, 3, 40, 10)
    assert readings.replica(after, after) == {"requests": 0, "running": 3}


def test_node_statistics_from_the_host_are_parsed() -> None:
    output = (
        "db_g1\ndb_g1 events fork 1797974461 30 120 aof-fsync-always 1797974462 150 300 \ndb_g1 slow 7 \n"
        "db_g1 rewriting 1\ndb_g1 sync 2560 bytes (2.6 kB, 2.5 KiB) copied, 0.0123 s, 208 kB/s\n"
        "db_g2\ndb_g2 events \ndb_g2 slow \ndb_g2 sync dd: failed to open '/data/.slow': No space left on device\n"
    )
    assert readings.nodes(output) == {
        "db_g1": {
            "event fork": 120,
            "event aof-fsync-always": 300,
            "slow commands": 7,
            "rewriting": 1,
            "sync": pytest.approx(2.46),
        },
        "db_g2": {},
    }


def test_disk_utilization_steal_and_pressure_are_parsed() -> None:
    disks = "8 0 sda 1 2 3 4 5 6 7 8 0 {} 9\n7 0 loop0 1 2 3 4 5 6 7 8 0 {} 9\n"
    assert readings.busy(disks.format(100, 0), disks.format(1600, 3000), 3) == 50
    assert readings.processor("cpu 0 0 0 0 0 0 0 0 0 0\n", "cpu 50 0 25 5 0 0 0 20 0 0\ncpu0 1\ncpu1 1\n") == {
        "processors": 2,
        "stolen": 20,
    }
    assert readings.pressure("some avg10=12.50 avg60=1.00\nfull avg10=3.00\n") == 12.5


def test_the_expected_latency_between_sites_is_not_reported_as_slow() -> None:
    def sites(far_ms: int, cp_ms: int) -> Any:
        near = {"ways": {"db_g1": took(far_ms), "db_g2": took(5), "db_g3": took(5)}}
        far = {"ways": dict.fromkeys(NODES.values(), took(far_ms))} | slow_replica(cp_ms)
        return parts(region(a1=far, b1=near, c1=near), client_report(700))

    assert diagnose(sites(80, 6)).out == "a1"
    assert diagnose(sites(80, 250)).out == "a1/app_cp_1"
    assert diagnose(sites(80, 250), 80).next == diagnose(parts(region(), client_report(10))).next
    assert diagnose(sites(200, 250), 80).out == "a1"
    assert diagnose(sites(80, 900), 80).out == "a1/app_cp_1"
