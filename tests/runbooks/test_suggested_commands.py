"""Every command that alerts, their pages and `holdfast health` suggest passes its runbook's own argument check, as
printed.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast.health import host
from holdfast.health.deployment import Deployment
from holdfast.health.diagnosis import RegionView, diagnose
from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.status import Status

from tests.support import ROOT
from tests.support.host_variables import add_vault
from tests.support.loaded_ansible import playbook
from tests.support.monitoring_files import run_tool
from tests.support.plays import play
from tests.support.service.statuses import AWAY, NAMES, copy, primary
from tests.support.typed_commands import code, problem

HOST = "a1.east.example.net"
#: Sample values for the placeholders allowed in the docs. Alerts and `holdfast health` may use only the one in
#: DECISION, which stands for a region that the operator must choose.
PLACEHOLDERS = {"<region>": "west", "<host>": HOST, "<zone>": "a"}
DECISION = {"<that region>": "west"}
#: Scenario -> region -> (hosts are up, region is active).
STATES = {
    "active lost": {"east": (0, 0), "west": (1, 0)},
    "other serves": {"east": (0, 0), "west": (1, 1)},
    "both lost": {"east": (0, 0), "west": (0, 0)},
    "only region lost": {"east": (0, 0)},
}
QUOTED = r'"(?:[^"\\]|\\.)*"'


@pytest.fixture(scope="module")
def inventory(tmp_path_factory) -> Path:
    """The example inventory, which allows no drills, in a directory whose name needs shell and YAML quoting."""
    place = shutil.copytree(ROOT / "inventories/production", tmp_path_factory.mktemp("commands") / 'Zoë\'s "prod" 1')
    add_vault(place)
    tasks = [
        {
            "ansible.builtin.template": {
                "src": str(ROOT / "roles/monitoring/templates/rules.yml.j2"),
                "dest": str(place.parent / "rules.yml"),
            }
        },
        {"ansible.builtin.copy": {"content": "{{ app_playbook_command }}", "dest": str(place.parent / "command")}},
    ]
    play(place.parent, {"hosts": HOST, "connection": "local", "gather_facts": False, "tasks": tasks}, place)
    return place


@pytest.fixture(scope="module")
def deployment(inventory) -> Deployment:
    return Deployment((inventory.parent / "command").read_text(), HOST, {"127.0.0.1": HOST})


@pytest.fixture(scope="module")
def annotations(inventory) -> dict[tuple[str, str, str], dict[str, str]]:
    """Rendered annotations by (scenario, alert, `certificate` label).

    Every alert is forced to fire; the recording rules are real.
    """
    rules = yaml.safe_load((inventory.parent / "rules.yml").read_text())
    alerts = [rule for group in rules["groups"] for rule in group["rules"] if "alert" in rule]
    for alert in alerts:
        alert.update({"expr": "firing", "for": "0s"})
    (inventory.parent / "firing.yml").write_text(yaml.safe_dump(rules))
    tests = []
    for state, regions in STATES.items():
        labels = f'state="{state}", region="east", instance="{HOST}", host="{HOST}", node="db_g1"'
        series = {f"firing{{{labels}}}": 1, f'firing{{{labels}, certificate="given"}}': 1}
        for region, (up, serves) in regions.items():
            series[f'up{{part_of="holdfast", job="host", region="{region}"}}'] = up
            if up:
                series[f'node_voting{{part_of="holdfast", job="service", region="{region}", node="db_g1"}}'] = serves
        inputs = [{"series": name, "values": f"{value}x2"} for name, value in series.items()]
        cases = [{"alertname": one["alert"], "eval_time": "1m"} for one in alerts]
        tests.append({"input_series": inputs, "external_url": "https://m1:9090", "alert_rule_test": cases})
    (inventory.parent / "test.yml").write_text(yaml.safe_dump({"rule_files": ["firing.yml"], "tests": tests}))
    # The test cases expect no alerts, so promtool prints every firing alert with its rendered annotations.
    shown = run_tool("promtool", "promtool", "test", "rules", inventory.parent / "test.yml").stderr
    rendered = {}
    for pair in re.findall(r"Labels:(.*)\n\s*Annotations:(.*)", shown):
        labels, texts = (
            {name: json.loads(value) for name, value in re.findall(rf"(\w+)=({QUOTED})", part)} for part in pair
        )
        rendered[labels["state"], labels["alertname"], labels.get("certificate", "")] = texts
    assert len(rendered) == len(STATES) * len(alerts) * 2, shown
    assert not [
        text for texts in rendered.values() for text in texts.values() if re.search(r"<error|<no value>|\{\{", text)
    ]
    return rendered


def from_health() -> set[str]:
    """The commands that `holdfast health` suggests, for every combination of these region states and node faults."""
    closed = {"state": FENCED, "fenced_from": MEMBER, "fenced_epoch": 1}

    def states(region: str, other: str) -> list[dict[str, Status]]:
        serving, replicas = {n: primary(n, region) for n in NAMES}, {n: copy(n, other) for n in NAMES}
        return [
            *(
                serving | {"a": status}
                for status in (serving["a"], AWAY, Status(True), Status(False, "auth"), replicas["a"])
            ),
            serving | {"a": primary("a", region, confirmed=False)},
            {n: primary(n, region, 2, PROMOTED) for n in NAMES},
            {n: primary(n, region, 2, **closed) for n in NAMES},
            replicas,
            replicas | {"a": primary("a", region, 2, RECOVERING, promoted_epoch=2)},
            dict.fromkeys(NAMES, AWAY),
        ]

    addresses = dict.fromkeys(NAMES, "127.0.0.1")
    causes = [
        ({}, {}),
        ({"a": "its certificate is refused"}, {}),
        ({}, {"a": "Bad file format"}),
        ({}, {"a": "AOF write error"}),
    ]
    sides = [
        (RegionView("west", west, addresses, *cause), RegionView("east", east, addresses))
        for west in states("west", "east")
        for east in states("east", "west")
        for cause in causes
    ]
    findings = [finding for pair in sides for finding in diagnose(*pair)[1]]
    return {
        finding.next.replace("node=a", "node=db_g1")
        for finding in [*findings, *host.differing_versions({"1": ["a"], "2": ["b"]}, "here")]
    }


def from_pages(deployment: Deployment) -> set[str]:
    """Return the commands on the on-call and alert pages.

    A runbook mentioned without arguments does not count as a command.
    """
    pages = [*ROOT.glob("docs/alerts/*.md"), ROOT / "docs/on-call.md"]
    text = "\n".join(page.read_text() for page in pages)
    for pattern, folder in ((r"run (\w+)", "runbooks"), (r"(?!upkeep)(\w+)", "playbooks")):
        text = re.sub(
            rf"holdfast-deploy {pattern} -i (?:INVENTORY|prod)",
            rf"ansible-playbook {folder}/\1.yml -i inventories/<env>",
            text,
        )
    commands = {command for command in code(text) if re.search(r"books/\w+\.yml +-", command)}
    assert len(commands) > 15
    return {filled(deployment.complete(command), PLACEHOLDERS) for command in commands}


def filled(command: str, values: dict[str, str]) -> str:
    return re.sub(r"<[^>]*>", lambda match: values.get(match[0], match[0]), command)


def commands_in(advice: str) -> list[str]:
    """Extract the holdfast and ansible-playbook commands from a text."""
    return re.findall(r"(?:^|[:;] )((?:ansible-playbook|holdfast) .*?)(?=; |$)", advice)


def rejection(command: str, place: Path) -> str:
    """Runs the runbook up to its argument check, which contacts no host. Returns '' if the command passes."""
    name, runbook, *arguments = shlex.split(command)
    if name != "ansible-playbook" or re.search("[<>]", command):
        return "it cannot be pasted"
    first = yaml.safe_load((ROOT / runbook).read_text())[0]
    [check] = [
        task for task in first["tasks"] if task.get("ansible.builtin.import_role", {}).get("tasks_from") == "arguments"
    ]
    if not (place / "runbooks").exists():
        (place / "runbooks").mkdir()
        (place / "runbooks/group_vars").symlink_to(ROOT / "runbooks/group_vars")
    (place / runbook).write_text(yaml.safe_dump([first | {"tasks": [check]}]))
    done = playbook(place / runbook, *arguments)
    return done.stdout + done.stderr if done.returncode else ""


def test_every_suggested_command_is_accepted(annotations, deployment, inventory, tmp_path):
    health = {filled(deployment.complete(advice), DECISION) for advice in from_health()}
    source = (ROOT / "app/src/holdfast/health/diagnosis.py").read_text()
    named = {path.stem for path in ROOT.glob("runbooks/*.yml") if re.search(rf'["/]{path.stem}[".]', source)}
    assert named == set(re.findall(r"runbooks/(\w+)", " ".join(health))), (
        "from_health() must cover every runbook in diagnosis.py"
    )

    advice = health | {texts["first"] for texts in annotations.values()}
    commands = {command for text in advice for command in commands_in(text)} | from_pages(deployment)
    assert all(any("runbooks/" in command for command in commands_in(text)) for text in advice if "runbooks/" in text)
    assert {command: reason for command in commands if (reason := problem(command))} == {}
    plays = [shlex.split(command) for command in commands if not command.startswith("holdfast ")]
    assert [words for words in plays if words[2:4] != ["-i", str(inventory)]] == []

    # The check treats both regions alike, so one of two commands that differ only in the region is enough.
    distinct = {
        re.sub("to=(east|west)", "", command): command for command in sorted(commands) if "runbooks/" in command
    }
    assert {command: reason for command in distinct.values() if (reason := rejection(command, tmp_path))} == {}


@pytest.mark.parametrize("arguments", ["--check -e to=west", "--check -e '{reason: no region is named}'"])
def test_control_a_command_with_a_missing_argument_is_rejected(deployment, tmp_path, arguments):
    assert "[ERROR]" in rejection(
        deployment.complete(f"ansible-playbook runbooks/dr_follow.yml -i inventories/<env> {arguments}"), tmp_path
    )


def test_runbook_urls_are_absolute(annotations):
    assert {texts["runbook_url"].partition("#")[0] for texts in annotations.values()} == {
        "https://m1:9090/consoles/alerts.html"
    }


def test_a_failover_is_suggested_only_to_a_region_that_can_take_over(annotations):
    unseen = {state: annotations[state, "RegionUnseen", ""] for state in STATES}
    assert [state for state, texts in unseen.items() if "dr_failover" in str(texts)] == ["active lost"]
    assert " -e to=west " in unseen["active lost"]["first"]
    assert [state for state, texts in unseen.items() if "dr_follow" in texts["summary"]] == ["other serves"]
    assert [state for state, texts in unseen.items() if texts["notice"] != unseen["active lost"]["notice"]] == [
        "other serves"
    ]
    assert all(
        " -e to=east " in annotations["other serves", alert, ""]["first"] for alert in ("NoStandby", "DrillOverdue")
    )


@pytest.mark.parametrize("alert", ["CertificateEnds", "CertificateEndsThisWeek"])
def test_expiry_alerts_do_not_suggest_rotation_for_an_operator_supplied_certificate(annotations, alert):
    private, given = (annotations["other serves", alert, kind]["first"] for kind in ("", "given"))
    assert "rotate_certificates.yml" in private and "rotate_certificates.yml" not in given
    assert given.endswith("--tags edge")


def test_an_installed_package_suggests_holdfast_deploy(tmp_path):
    """An installed package has no pyproject.toml beside its ansible.cfg."""
    (tmp_path / "ansible.cfg").touch()
    show = [
        "zones[0]",
        "-i",
        "inventories/production",
        "--playbook-dir",
        "playbooks",
        "-m",
        "debug",
        "-a",
        "var=playbook_command",
    ]
    env = os.environ | {"ANSIBLE_CONFIG": str(tmp_path / "ansible.cfg")}
    done = subprocess.run(
        [ROOT / ".venv/bin/ansible", *show], cwd=ROOT, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    assert f'"holdfast-deploy <playbook> -i {shlex.quote(str(ROOT / "inventories/production"))}"' in done.stdout, (
        done.stdout + done.stderr
    )
