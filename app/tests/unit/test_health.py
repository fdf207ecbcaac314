"""`holdfast health`: the findings for each state of nodes, hosts and monitors, their order, and the suggested fixes."""

from __future__ import annotations

import io
import json
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

import holdfast
from holdfast.cli import main
from holdfast.health import host
from holdfast.health.causes import explain
from holdfast.health.deployment import VARIABLE, Deployment
from holdfast.health.diagnosis import DRY_RUN, HUNG, REFUSED, SILENT, RegionView, diagnose
from holdfast.health.findings import Finding, deduplicate, detected
from holdfast.health.page import health_page
from holdfast.health.report import Report, merge_reports
from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.status import Status, other_name

from tests.support.service.statuses import AWAY, NAMES, copy, primary

HOSTS = {node: f"192.0.2.{number}" for number, node in enumerate(NAMES, 1)}
WEST = {node: primary(node) for node in NAMES}
EAST = {node: copy(node) for node in NAMES}


def diagnose_west(
    west: dict[str, Status], east: dict[str, Status], log_tail: str = "", **probes: str
) -> tuple[str, dict[str, Finding]]:
    """Run the diagnosis on the host of west's node a, whose log ends with ``log_tail``.

    Return the summary and the findings, keyed by "CODE" or "CODE node".
    """
    sides = RegionView("west", west, HOSTS, probes, {"a": log_tail}), RegionView(other_name("west", east), east, HOSTS)
    summary, findings = diagnose(*sides)
    return summary, {" ".join(filter(None, (f.code, f.labels.get("node")))): f for f in findings}


def test_a_healthy_deployment_has_no_findings() -> None:
    assert diagnose_west(WEST, EAST) == ("west is active with 3 of 3 nodes; 3 of 3 standby replicas are connected", {})
    alone = {node: primary(node, confirmed=False) for node in NAMES}
    assert diagnose(RegionView("west", alone, HOSTS, alone=True), RegionView("", {}, {})) == (
        "west is active with 3 of 3 nodes",
        [],
    )


@pytest.mark.parametrize(
    ("status", "broken", "what", "next"),
    [
        (AWAY, REFUSED, "is not running", "on 192.0.2.1: docker logs --tail 20 a; docker start a"),
        (Status(False, "timeout"), SILENT, "unreachable", "ssh 192.0.2.1 uptime"),
        (Status(False, "timeout"), HUNG, "hung", "docker restart a"),
        (Status(False, "auth"), "", "password", "playbooks/zones.yml"),
        (AWAY, "its certificate is refused (it has expired)", "has expired", "rotate_certificates.yml"),
    ],
)
def test_the_fix_for_a_down_node_depends_on_the_cause(status: Status, broken: str, what: str, next: str) -> None:
    summary, by_code = diagnose_west(WEST | {"a": status}, EAST, a=broken)
    assert "2 of 3 nodes" in summary
    assert list(by_code) == ["QuorumAtRisk", "NodeDown a"]
    assert what in by_code["NodeDown a"].what
    assert next in by_code["NodeDown a"].next
    assert by_code["QuorumAtRisk"].next == by_code["NodeDown a"].next


@pytest.mark.parametrize(
    ("message", "what", "next"),
    [
        ("# Error writing to the AOF file: No space left on device", "its disk is full", "playbooks/leftovers.yml"),
        ("# Can't recover from AOF write error when the AOF fsync policy is 'always'.", "disk", "playbooks/leftovers"),
        (
            "# Bad file format reading the append only file x: make a backup",
            "corrupt",
            "-e node=a -e to=nothing",
        ),
        ("redis-node: refused to start: the data of a is gone", "missing", "restore_node.yml"),
    ],
)
def test_a_startup_failure_is_diagnosed_from_the_node_log(message: str, what: str, next: str) -> None:
    _summary, by_code = diagnose_west(WEST | {"a": AWAY}, EAST, message, a=REFUSED)
    assert list(by_code) == ["QuorumAtRisk", "NodeDiskWriteFailed a"]
    assert what in by_code["NodeDiskWriteFailed a"].what
    assert next in by_code["NodeDiskWriteFailed a"].next
    assert (
        list(diagnose_west(WEST | {"a": AWAY}, EAST, "# User requested shutdown...", a=REFUSED)[1])[1] == "NodeDown a"
    )


def test_the_diagnosis_from_the_host_of_a_node_takes_precedence() -> None:
    other, here = (diagnose_west(WEST | {"a": AWAY}, EAST, text, a=REFUSED)[1] for text in ("", "Bad file format"))
    reports = {f"h{n}": Report("", tuple(f.values())) for n, f in enumerate((other, here))}
    by_code = {f.code: f for f in merge_reports(reports, Report("", ())).findings}
    assert list(by_code) == ["NodeDiskWriteFailed", "NodeDown", "QuorumAtRisk"]
    assert by_code["NodeDown"].cause == by_code["QuorumAtRisk"].cause == by_code["NodeDiskWriteFailed"].identity
    assert by_code["QuorumAtRisk"].next == by_code["NodeDiskWriteFailed"].next
    assert "-e host=h1 " in by_code["QuorumAtRisk"].next


@pytest.mark.parametrize(
    ("status", "code", "next"),
    [
        (primary("a", state=RECOVERING), "NodeNotVoting a", "holdfast repair a"),
        (Status(True), "NodeNotVoting a", "holdfast bootstrap; holdfast repair a"),
        (primary("a", confirmed=False), "NodeNotVoting a", "region confirm --epoch 1 --confirm west"),
        (copy("a"), "NodeNotVoting a", "restore_node.yml -i inventories/<env> -e host=<host at 192.0.2.1> -e node=a"),
        (primary("a", epoch=2, state=FENCED), "NodeNotVoting a", "holdfast region status"),
        (replace(primary("a"), fault="loading"), "NodeNotVoting a", "docker logs"),
        (replace(primary("a"), fault="its memory is full (maxmemory)"), "NodeMemoryNearlyFull a", "maxmemory_bytes"),
        (replace(primary("a"), fault="its append-only file cannot be written"), "NodeDiskWriteFailed a", "leftovers"),
    ],
)
def test_a_reachable_but_unusable_node_is_reported_with_a_fix(status: Status, code: str, next: str) -> None:
    _summary, by_code = diagnose_west(WEST | {"a": status}, EAST)
    assert list(by_code) == ["QuorumAtRisk", code]
    assert next in by_code[code].next


def test_a_node_behind_on_the_membership_epoch_is_reported_as_not_voting() -> None:
    behind = primary("a")
    assert behind.guard
    ahead = {n: replace(s, guard=replace(s.guard, membership_epoch=2)) for n, s in WEST.items() if s.guard}
    _summary, by_code = diagnose_west(ahead | {"a": behind}, EAST)
    assert "membership epoch" in by_code["NodeNotVoting a"].what


def test_a_lost_quorum_suggests_the_fix_for_the_first_lost_node() -> None:
    _summary, by_code = diagnose_west(WEST | {"b": AWAY, "c": primary("c", state=RECOVERING)}, EAST, b=REFUSED)
    assert by_code["QuorumLost"].severity == "critical"
    assert "docker start b" in by_code["QuorumLost"].next


def test_a_split_brain_and_a_missing_standby_are_reported() -> None:
    promoted = {node: primary(node, "east", 2, PROMOTED) for node in NAMES}
    summary, by_code = diagnose_west(WEST, promoted)
    assert "both" in summary
    assert by_code["TwoRegionsServe"].next.startswith("on a host of west: holdfast region fence --epoch 3")
    twins = {node: primary(node, "east", 1, MEMBER) for node in NAMES}
    assert list(diagnose_west(WEST, twins)[1]) == ["TwoRegionsAtOneEpoch"]
    closed = {"state": FENCED, "fenced_from": MEMBER, "fenced_epoch": 1}
    both = [{node: primary(node, region, 2, **closed) for node in NAMES} for region in ("west", "east")]  # type: ignore[arg-type]
    [closed] = diagnose_west(*both)[1].values()
    assert closed.code == "TwoRegionsAtOneEpoch", "the split brain must still be reported after both regions are fenced"
    assert DRY_RUN.format("open_region", "<that region>") in closed.next
    old = {node: primary(node, "east", 2, FENCED, fenced_from=MEMBER, fenced_epoch=1) for node in NAMES}
    after = {node: primary(node, "west", 2, PROMOTED) for node in NAMES}
    by_code = diagnose_west(after, old)[1]
    assert list(by_code) == ["NoStandby"]
    assert by_code["NoStandby"].next == DRY_RUN.format("dr_follow", "east")


def test_without_an_active_region_the_matching_runbook_is_suggested() -> None:
    gone = dict.fromkeys(NAMES, AWAY)
    summary, by_code = diagnose_west({node: copy(node, "east") for node in NAMES}, gone)
    assert "no region" in summary
    assert list(by_code) == ["RegionUnseen"]
    assert by_code["RegionUnseen"].next == DRY_RUN.format("dr_failover", "west")
    started = {node: primary(node, confirmed=False) for node in NAMES}
    for there in (EAST, gone):
        [finding] = [f for f in diagnose_west(started, there)[1].values() if f.code != "NodeDown"]
        assert finding.code == "NoRegionServes"
        assert ", ".join(NAMES) in finding.what
        assert finding.next == DRY_RUN.format("open_region", "west")
    closed = {n: primary(n, epoch=2, state=FENCED, fenced_from=MEMBER, fenced_epoch=1) for n in NAMES}
    for there in (EAST, WEST):  # attached and detached replicas
        summary, by_code = diagnose_west(closed, there)
        assert [(f.code, f.next) for f in by_code.values()] == [
            ("NoRegionServes", DRY_RUN.format("open_region", "west"))
        ]
    [alone] = diagnose(RegionView("west", closed, HOSTS, alone=True), RegionView("", {}, {}))[1]
    assert alone.next == DRY_RUN.format("open_region", "west")
    _summary, by_code = diagnose_west(closed, gone)
    assert list(by_code) == ["RegionUnseen"], "the unreachable region may be active"
    assert by_code["RegionUnseen"].next == DRY_RUN.format("open_region", "west"), "west has no replica to promote"
    begun = {**EAST, "a": primary("a", "east", 2, RECOVERING, promoted_epoch=2)}
    assert diagnose_west(closed, begun)[1]["NoRegionServes"].next == DRY_RUN.format("dr_failover", "east")
    assert list(diagnose_west(WEST, gone)[1]) == ["RegionUnseen"], (
        "a lost standby must produce one finding, not one per node"
    )


def test_a_disconnected_replica_is_reported_unless_its_primary_is_down() -> None:
    late = replace(copy("a"), link="down", heartbeat_ms=1_000, clock_ms=43_000)
    assert not diagnose_west(WEST | {"a": AWAY}, EAST | {"a": late})[1].keys() & {"StandbyBehind a"}, (
        "a replica must not be reported as lagging while its primary is down"
    )
    summary, by_code = diagnose_west(WEST, EAST | {"a": late, "b": AWAY})
    assert "1 of 3" in summary
    assert list(by_code) == ["StandbyBehind a", "NodeDown b"]
    assert "42 s behind" in by_code["StandbyBehind a"].what


def test_an_alert_and_a_direct_check_of_one_problem_are_deduplicated() -> None:
    direct = detected("NodeDown", "a is not running.", "docker start a", region="west", node="a")
    alert = replace(direct, what="a does not answer.", since=60.0, labels=direct.labels | {"instance": "host-a"})
    other = replace(alert, labels={"region": "east", "node": "a"})
    late = detected("QuorumLost", "", "", 90.0, region="west")
    pending = replace(alert, since=30.0, confirmed=False)
    assert deduplicate([pending]) == []
    assert [finding.since for finding in deduplicate([direct, pending])] == [30.0]
    late_zones = [replace(alert, code="HighStaleness", labels=direct.labels | {"zone": zone}) for zone in "bc"]
    assert len(deduplicate(late_zones)) == 2, "alerts for different zones must stay separate"
    one, two, three = deduplicate([direct, other, alert, late])
    assert one == late
    assert {two.identity, three.identity} == {direct.identity, other.identity}
    [same] = [finding for finding in (two, three) if finding.identity == direct.identity]
    assert (same.what, same.since, same.labels["instance"]) == ("a is not running.", 60.0, "host-a")


def test_a_healthy_report_is_one_line_and_names_what_was_not_checked() -> None:
    [line] = Report("west serves", (), (), ("1-a-b",)).text(0).splitlines()
    assert "west serves" in line
    assert "1-a-b" in line
    unseen = Report("west serves", (), ("disks",))
    assert "disks" in unseen.text(0).splitlines()[1]
    assert unseen.exit_code == 0


@pytest.mark.parametrize("qualifier", ["", "on fd00::1", "if this persists", "when east is back", "after raising it"])
def test_a_finding_wraps_its_text_but_keeps_its_command_on_one_line(qualifier: str) -> None:
    command = f"deploy -i {'long/' * 30} -e '{{reason: on fire: twice}}'"
    down = detected("NodeDown", "word " * 90 + "x" * 300, f"{qualifier}: {command}".removeprefix(": "), 60.0, node="a")
    report = Report("west serves; " * 40, (down, down))
    _summary, block, _second = report.text(180).split("\n\n")
    title, *prose, caption, last = block.splitlines()
    assert title == "WARNING NodeDown (for 2 min)"
    assert down.notice in prose[-1]
    assert qualifier in caption
    assert last.strip() == command
    assert {line for line in report.text(180).splitlines() if len(line) > 100} == {last}
    assert report.exit_code == 3
    assert Report("", (detected("QuorumLost", "", ""),)).exit_code == 4
    assert Report.from_json(report.as_json()) == report


def test_the_html_page_contains_the_whole_report() -> None:
    wrong = detected("QuorumLost", "<2 of 3", "on 192.0.2.1: docker start a", 60.0)
    page = health_page(Report("west serves", (wrong,), ("disks",)), 180)
    for text in ("QuorumLost", "west serves.", "disks", "&lt;2 of 3", "2 min", "192.0.2.1", ">docker start a</pre>"):
        assert text in page
    assert "verdict passed" in health_page(Report("west serves", ()), 0)


def test_a_dash_as_the_page_path_prints_only_html_to_stdout(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    reports = {"hosts": {"h1": Report("west serves", ()).as_json()}}
    monkeypatch.setattr("sys.stdin", io.StringIO(json.dumps(reports)))
    assert main(["health", "--of-hosts", "--page", "-"]) == 0
    printed = capsys.readouterr().out
    assert printed.startswith("<!DOCTYPE html>")
    assert printed.rstrip().endswith("</html>")


def test_host_reports_are_merged_into_one() -> None:
    down = detected("NodeDown", "a is gone.", "x", region="west", node="a")
    disk = Finding("DiskFills", "warning", "full", "", "y", 1.0, {"instance": "h1", "mountpoint": "/"})
    reports = {"h1": Report("west serves", (down, disk)), "h2": Report("west serves", (disk,)), "h3": None}
    report = merge_reports(reports, Report("", (disk,)))
    assert report.serves == "west serves"
    assert [f.code for f in report.findings] == ["HostDown", "NodeDown", "DiskFills"]
    assert "h1" in report.findings[1].what
    rolled = {name: Report("west serves", (), (), (version,)) for name, version in (("h1", "a"), ("h2", "b"))}
    assert "a in h1; b in h2" in merge_reports(rolled, Report("", ())).findings[0].what
    own = {name: Report("west serves", (), (), (version,)) for name, version in (("h1", "1-a-x"), ("h2", "1-a-y"))}
    report = merge_reports(own, Report("", ()))
    assert not report.findings, "a zone may have settings of its own"
    assert "Version 1-a-x on h1, 1-a-y on h2." in report.text(0)
    edge = Report("", (detected("ContainerDown", "edge is exited.", "docker start edge", container="edge"),))
    assert [f.next for f in merge_reports({"h1": edge, "h2": edge}, Report("", ())).findings] == [
        "on h1: docker start edge",
        "on h2: docker start edge",
    ]
    split = merge_reports({"h1": Report("west serves", ()), "h2": Report("no region serves", ())}, Report("", ()))
    assert split.serves == "h1: west serves; h2: no region serves"


def test_the_runbook_lock_and_container_problems_are_reported() -> None:
    lock = (
        '{"holder": "ann@ops", "runbook": "dr_failover", "run": "r1", "since": "1970-01-01T00:00:10Z", "heartbeat": 20}'
    )
    [at_work] = host.lock(lock, 65)
    assert all(fact in at_work.what for fact in ("ann@ops", "dr_failover", "45 s"))
    assert at_work.since == 10
    assert [f.code for f in host.lock("{", 0)] == ["RunbookAtWork"]
    assert not list(host.lock("", 0))
    same, new = "r/app@sha256:" + "a" * 64, "r/app@sha256:" + "b" * 64
    assert not list(host.containers(f"app_cp_1 running {same}\napp_cp_2 running {same}\ndb_g1 exited {new}\n"))
    assert host.versions(
        f"app_cp_1 running {same} 0.1.0-aaaa-bb\napp_ap_1 running {same} 0.1.0-\nedge running x -"
    ) == {
        "0.1.0-aaaa-bb": ["app_cp_1"],
        "aaaaaaaaaaaa": ["app_ap_1"],  # an older release, which reports no version
    }
    edge, two = host.containers(f"app_cp_1 running {same}\napp_cp_2 running {new}\nedge exited {new}\n")
    assert edge.next == "docker logs --tail 20 edge; docker start edge"
    assert "aaaaaaaaaaaa in app_cp_1; bbbbbbbbbbbb in app_cp_2" in two.what


def test_an_open_breaker_says_why_calls_fail() -> None:
    about = {"state": "OPEN", "forced": None, "since": None, "last_failure": "auth"}
    shares = {"reasons": {"auth": 1, "timeout": 3}}
    given = SimpleNamespace(region="west", nodes=["a"], changing=frozenset())
    for breaker, text in ((about, "(auth)"), ({**about, **shares}, "(timeout 75 %, auth 25 %)")):
        [finding] = host.instance({"nodes": {"a": breaker}}, {"a": primary("a")}, given)  # type: ignore[arg-type]
        assert text in finding.what


def test_an_unfinished_zone_change_is_reported() -> None:
    given = SimpleNamespace(region="west", nodes=["a"], changing=frozenset({"d"}))
    [finding] = host.instance({"nodes": {"d": {"state": "OPEN"}}}, {"a": primary("a")}, given)
    assert "runbooks/change_zones.yml" in finding.what


GONE, OFF = dict.fromkeys(NAMES, AWAY), dict.fromkeys(NAMES, SILENT)
REGIONS = {"e1": "east", "e2": "east", "w1": "west", "192.0.2.9": "east"}


def alert(code: str, severity: str = "warning", **labels: str) -> Finding:
    return Finding(code, severity, "", "", "runbooks/dr_failover.yml" if code == "RegionUnseen" else "", 1.0, labels)


#: What the monitors report while east is off.
EAST_IS_OFF = (
    alert("RegionUnseen", "critical", region="east"),
    alert("HostDown", region="east", zone="a", instance="e1", job="host"),
    alert("EdgeDown", region="east", zone="a", instance="e1"),
    alert("NameServerDown", instance="e1"),
    alert("LogsNotArriving", host="e1"),
    alert("NoStandby"),
)


@pytest.mark.parametrize(
    "west", [{n: primary(n, "west", 2, PROMOTED) for n in NAMES}, WEST], ids=["failover", "standby"]
)
def test_a_lost_region_is_one_problem_while_the_other_serves(west: dict[str, Status]) -> None:
    summary, direct = diagnose(RegionView("west", west, HOSTS), RegionView("east", GONE, HOSTS))
    monitor = alert("MonitoringBroken", host="192.0.2.9")
    own = Report(summary, (*direct, *EAST_IS_OFF, monitor, alert("NodeDownForADay", "critical", host="e1")))
    report = merge_reports({"e1": None, "e2": None, "w1": own}, Report("", ()), REGIONS)
    [problem] = report.problems
    finding = problem.headline
    assert (finding.code, finding.labels["region"], report.exit_code) == ("RegionUnseen", "east", 3)
    assert DRY_RUN.format("dr_follow", "east") in map(str.strip, report.text(0).splitlines())
    assert finding.notice != detected("RegionUnseen", "", "").notice
    assert "dr_failover" not in report.text(0)


def test_a_lost_region_explains_only_the_alerts_that_it_causes() -> None:
    def unexplained(*findings: Finding, alive: str = "west") -> set[str]:
        return {one.code for one in explain(deduplicate(findings), (), {}, [alive]) if not one.cause}

    disk = alert("DiskFills", region="west", instance="w1")
    assert unexplained(*EAST_IS_OFF, disk) == {"RegionUnseen", "DiskFills"}
    assert unexplained(*EAST_IS_OFF, alive="east") == {"RegionUnseen", "HostDown", "NoStandby"}, "only partitioned"
    assert unexplained(replace(EAST_IS_OFF[0], confirmed=False), *EAST_IS_OFF[1:]) == {"HostDown", "NoStandby"}


@pytest.mark.parametrize(
    ("other", "lost", "next"),
    [
        (RegionView("east", GONE, HOSTS, OFF), ["west", "east"], "ssh 192.0.2.1 uptime"),
        (RegionView("", {}, {}), ["west"], "ssh 192.0.2.1 uptime"),
        (RegionView("east", GONE, HOSTS, dict.fromkeys(NAMES, REFUSED)), ["west"], "docker start a"),
    ],
    ids=["both regions", "one region", "standby stopped"],
)
def test_no_failover_is_suggested_without_a_region_to_take_over(other: RegionView, lost: list[str], next: str) -> None:
    findings = [f for f in diagnose(RegionView("west", GONE, HOSTS, OFF), other)[1] if f.code == "RegionUnseen"]
    assert sorted(f.labels["region"] for f in findings) == sorted(lost)
    assert all(f.severity == "critical" and f.next.endswith(next) for f in findings)


def test_losing_all_host_reports_is_critical_unless_a_monitor_still_sees_the_hosts() -> None:
    nobody = dict.fromkeys(("e1", "e2", "w1"))
    report = merge_reports(nobody, Report("", (), ("no monitors",)), REGIONS, {"w1": "No route\nto host"})
    assert [(f.code, f.labels["region"]) for f in report.findings] == [("RegionUnseen", r) for r in ("east", "west")]
    assert report.exit_code == 4
    assert "No route to host" in report.findings[1].what
    assert {f.code for f in merge_reports(nobody, Report("", ()), REGIONS).findings} == {"HostDown"}


def test_untrusted_text_cannot_control_the_terminal() -> None:
    evil = "ann\x1b[2J\x9b\u202e\u2028\nWARNING\ud800"
    lock = json.dumps({"holder": evil, "runbook": evil, "since": "1970-01-01T00:00:10Z", "heartbeat": 20})
    report = Report(evil, (*host.lock(lock, 65), Finding(evil, "warning", "Zürich", evil, evil)), (evil,), (evil,))
    text = report.text(65)
    assert sum(line.startswith("WARNING") for line in text.splitlines()) == len(report.findings)
    assert "ann\\x1b[2J" in text
    assert "Zürich" in text
    for shown in (text, health_page(report, 65), replace(report, findings=()).text(65)):
        assert shown.replace("\n", "").isprintable()
    assert [f.code for f in host.lock(lock.replace("20}", "Infinity}"), 0)] == ["RunbookAtWork"]


def test_placeholders_in_commands_are_filled_in_from_the_deployment() -> None:
    known = {"command": "deploy <playbook> -i 'a\\1 b'", "host": "w1", "names": {"192.0.2.1": "w2"}}
    complete = Deployment.load({VARIABLE: json.dumps(known)}).complete
    here = diagnose_west(WEST | {"a": AWAY}, EAST, "Bad file format")[1]["NodeDiskWriteFailed a"].next
    there = diagnose_west(WEST | {"a": copy("a")}, EAST)[1]["NodeNotVoting a"].next
    for command, name in ((here, "w1"), (there, "w2")):
        assert complete(command).startswith(f"deploy runbooks/restore_node.yml -i 'a\\1 b' -e host={name} ")
    assert {Deployment.load({VARIABLE: damaged}).complete(here) for damaged in ("", "{", "[]", "{}")} == {here}


def test_reports_are_combined_with_the_standard_library_alone() -> None:
    """A pip-installed control machine has no Redis or Prometheus client. `python -S` simulates that."""
    done = subprocess.run(
        [sys.executable, "-S", "-m", "holdfast", "health", "--of-hosts", "--page", "-"],
        input=json.dumps({"hosts": {"h1": Report("west serves", ()).as_json()}}),
        env={"PYTHONPATH": str(Path(holdfast.__file__).parents[1])},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    ("reports", "named"),
    [([], "--combine-hosts"), ({"hosts": {"h1": Report("west serves", ()).as_json()}}, "page.html")],
)
def test_malformed_host_reports_or_an_unwritable_page_are_usage_errors(
    reports: object, named: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO(json.dumps(reports)))
    assert main(["health", "--combine-hosts", "--page", str(tmp_path / "missing/page.html")]) == 2
    assert named in capsys.readouterr().err
