"""`holdfast health` leads with the likely cause, keeps every finding, and leaves unrelated problems apart."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from holdfast.health.diagnosis import HUNG, LARGE_LOST, REFUSED, SILENT, UNACCEPTED, RegionView, diagnose
from holdfast.health.findings import Finding, detected
from holdfast.health.links import Probe, link_findings, partly_connected
from holdfast.health.page import health_page
from holdfast.health.report import Report, merge_reports

from tests.support.service.statuses import AWAY, NAMES, primary

ADDRESSES = {node: f"192.0.2.{number}" for number, node in enumerate(NAMES, 1)}


def alert(code: str, severity: str = "warning", **labels: str) -> Finding:
    return Finding(code, severity, "", "", f"fix {code}", 1.0, {"region": "west", **labels})


def merged(*alerts: Finding, **views: dict[str, str] | None) -> Report:
    """Merge the hosts' JSON reports. ``views``: host -> its failed probes by node. Node a is on host a1."""
    reports: dict[str, Report | None] = dict.fromkeys(views)
    for source, failed in views.items():
        if failed is not None:
            nodes = {node: AWAY if node in failed else primary(node) for node in NAMES}
            serves, findings = diagnose(RegionView("west", nodes, ADDRESSES, failed), RegionView("", {}, {}))
            probes = tuple(Probe(source, "west", n, f"{n}1", ADDRESSES[n], failed.get(n, "")) for n in NAMES)
            report = Report(serves, (*link_findings(probes), *findings, *alerts), probes=probes)
            reports[source] = Report.from_json(json.loads(json.dumps(report.as_json())))
    return merge_reports(reports, Report("", ()), dict.fromkeys(views, "west"))


def causes(report: Report) -> list[str]:
    document = report.as_json()
    listed = [index for one in document["problems"] for index in (one["cause"], *one["consequences"])]
    assert sorted(listed) == list(range(len(report.findings))), "every finding must belong to exactly one problem"
    return [document["findings"][problem["cause"]]["code"] for problem in document["problems"]]


B_IS_APART = (
    *(alert(code, node=node) for code in ("CircuitBreakerOpen", "ConnectionFailures") for node in NAMES),
    *(alert("HighStaleness", node=node, zone=zone) for node, zone in ("ab", "cb", "ba", "bc")),
    alert("ZoneNotReady", instance="b1", zone="b", proxy="cp_zone"),
)


def test_one_host_explains_the_alerts_about_a_zone_behind_a_broken_link() -> None:
    report = merged(alert("DiskFills", instance="b1"), *B_IS_APART, a1={"b": LARGE_LOST})
    assert (causes(report), report.exit_code) == (["LinkBroken", "DiskFills"], 3)
    for shown in (report.text(0), health_page(report, 0)):
        assert shown.index("docker_engine_mtu") < shown.index("NodeDown") < shown.index("DiskFills")
        assert all(finding.code in shown for finding in B_IS_APART)


@pytest.mark.parametrize("result", [LARGE_LOST, SILENT, UNACCEPTED])
def test_all_links_of_a_host_are_one_problem_as_severe_as_its_consequences(result: str) -> None:
    report = merged(*B_IS_APART, a1={"b": result}, b1={"a": result, "c": result}, c1={"b": result})
    assert (causes(report), report.exit_code) == (["LinkBroken"], 4)
    assert "b1 and a1, c1" in report.problems[0].cause.what
    assert "\nCRITICAL LinkBroken" in report.text(0)
    assert "no_quorum" not in report.text(0), "the other two zones still serve"
    assert "CRITICAL QuorumLost" in health_page(report, 0)
    assert report.as_json()["findings"][0]["code"] == "QuorumLost"
    assert not any("restart" in finding.next for finding in report.findings)
    assert [f.labels["instance"] for f in report.findings if f.code == "ZoneNotReady"] == ["b1"]


@pytest.mark.parametrize(
    ("remote", "local", "cause"),
    [(HUNG, {}, "NodeDown"), (UNACCEPTED, {"b": UNACCEPTED}, "NodeDown"), (SILENT, None, "HostDown")],
    ids=["slow node", "hung node", "lost host"],
)
def test_a_link_is_not_blamed_without_evidence(remote: str, local: dict[str, str] | None, cause: str) -> None:
    assert causes(merged(alert("CircuitBreakerOpen", node="b"), a1={"b": remote}, b1=local)) == [cause]


def test_a_stopped_node_is_not_hidden_by_a_broken_link_or_a_missing_report() -> None:
    assert causes(merged(a1={"a": REFUSED, "b": LARGE_LOST})) == ["QuorumLost", "LinkBroken", "NodeDown"]
    assert causes(merged(a1={"b": REFUSED}, b1=None)) == ["NodeDown", "HostDown"]


def test_stopped_app_instances_are_not_hidden_by_a_broken_link() -> None:
    stopped = detected("ZoneNotReady", "", "", region="west")
    assert causes(merged(stopped, a1={"b": LARGE_LOST})) == ["LinkBroken", "ZoneNotReady"]


def test_a_stopped_edge_explains_only_its_own_alert() -> None:
    stopped = detected("ContainerDown", "", "", container="edge")
    report = merged(stopped, alert("EdgeDown", instance="a1"), alert("EdgeDown", instance="b1"), a1={})
    assert causes(report) == ["ContainerDown", "EdgeDown"]


def test_a_critical_consequence_keeps_its_own_command() -> None:
    report = merged(alert("NodeDownForADay", "critical", node="b"), a1={"b": REFUSED})
    assert (causes(report), report.exit_code) == (["NodeDown"], 4)
    for shown in (report.text(0), health_page(report, 0)):
        assert shown.index("docker start b") < shown.index("fix NodeDownForADay")


def test_a_consequence_stands_alone_if_its_cause_is_ignored() -> None:
    report = merged(a1={"b": REFUSED})
    assert causes(replace(report, findings=report.findings[1:])) == ["QuorumAtRisk"]


def client(addr: str, idle: str = "0", cmd: str = "evalsha", flags: str = "N") -> dict[str, str]:
    return {"addr": addr, "idle": idle, "cmd": cmd, "flags": flags}


@pytest.mark.parametrize(("idle", "expected"), [("09", True), ("01", False), ("29", False)])
def test_a_host_is_partly_connected_if_only_some_nodes_hear_from_it(idle: str, expected: bool) -> None:
    irrelevant = [
        client("192.0.2.22:9"),
        client("192.0.2.2:8", cmd="xread"),  # its timeout has just expired
    ]
    lists = [[client("192.0.2.2:9", idle=seconds), *irrelevant] for seconds in idle]
    assert partly_connected("192.0.2.2", lists) == expected


def test_the_stream_to_a_lost_replica_is_no_sign_of_life() -> None:
    replica, poller = client("192.0.2.2:7", cmd="replconf", flags="S"), client("192.0.2.2:9", idle="5")
    assert not partly_connected("192.0.2.2", [[replica, poller], [poller], [poller]])
