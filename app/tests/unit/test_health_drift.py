"""`holdfast health` leads with a host's own faults, and does not take its own blindness for an outage."""

import json
from argparse import Namespace

from holdfast.health import command, drift
from holdfast.health.diagnosis import SILENT, UNACCEPTED, RegionView, diagnose
from holdfast.health.findings import Finding
from holdfast.health.links import Probe, sees_only_itself
from holdfast.health.report import Report, merge_reports

from tests.support.service.statuses import AWAY, NAMES, primary

RULES = {"area": "docker", "subject": "rules", "what": "No rules.", "fix": "systemctl restart docker"}
RULES |= {"critical": False, "offline": True}
FSYNC = {"area": "durability", "subject": "a saved", "what": "No fsync.", "fix": "", "critical": True, "offline": False}
ADDRESSES = {node: f"192.0.2.{number}" for number, node in enumerate(NAMES, 1)}


def offline_report(monkeypatch, capsys, *differences):
    monkeypatch.setenv("HOLDFAST_INSPECTION", json.dumps({"differences": differences}))
    monkeypatch.setenv("HOLDFAST_DEPLOYMENT", json.dumps({"command": "deploy <playbook>", "host": "b1"}))
    code = command.execute(Namespace(of_hosts=False, page=None, json=True))
    return code, Report.from_json(json.loads(capsys.readouterr().out))


def view_from(source, *alerts):
    """The report of a host that cannot connect to node b."""
    nodes = {node: AWAY if node == "b" else primary(node) for node in NAMES}
    serves, findings = diagnose(RegionView("west", nodes, ADDRESSES, {"b": UNACCEPTED}), RegionView("", {}, {}))
    probes = tuple(Probe(source, "west", n, f"{n}1", ADDRESSES[n], UNACCEPTED if n == "b" else "") for n in NAMES)
    return Report(serves, (*findings, *alerts), probes=probes)


def test_a_host_whose_containers_are_cut_off_reports_only_itself(monkeypatch, capsys):
    code, report = offline_report(monkeypatch, capsys, RULES, FSYNC)
    assert code == 4
    assert [(one.code, one.next) for one in report.findings] == [
        ("HostDriftCritical", "deploy playbooks/site.yml --limit b1"),
        ("HostDrift", "systemctl restart docker"),
    ]
    assert (report.serves, report.unseen) == ("", (command.OFFLINE,))


def test_the_merged_report_blames_that_host_and_keeps_the_others_view(monkeypatch, capsys):
    alert = Finding("HostDrift", "warning", "", "", "", 1.0, {"instance": "b1", "differences": "No rules."})
    reports = {"a1": view_from("a1", alert), "b1": offline_report(monkeypatch, capsys, RULES)[1], "c1": view_from("c1")}
    merged = merge_reports(reports, Report("", ()), dict.fromkeys(reports, "west"))
    [problem] = merged.problems
    assert (problem.cause.code, problem.cause.next) == ("HostDrift", "on b1: systemctl restart docker")
    assert {one.next for one in merged.findings} == {problem.cause.next}
    assert (merged.serves, merged.unseen) == (reports["a1"].serves, ())


def test_a_hosts_own_fault_comes_before_other_warnings():
    own = list(drift.differences(json.dumps({"differences": [RULES | {"offline": False}]})))
    report = Report("", (*view_from("a1").findings, *own))
    assert report.problems[0].cause.code == "HostDrift"


def test_a_host_that_reaches_no_other_knows_that_it_may_be_the_one_cut_off():
    def probes(*results):
        return [Probe("a1", "west", n, f"{n}1", "", result) for n, result in zip(NAMES, results, strict=True)]

    assert sees_only_itself(probes("", SILENT, SILENT))
    assert not sees_only_itself(probes("", SILENT, UNACCEPTED))
    standby = [Probe("d1", "east", "a", "d1", "", ""), Probe("d1", "west", "a", "a1", "", SILENT)]
    assert not sees_only_itself(standby), "a standby on one host must still report a lost region"
