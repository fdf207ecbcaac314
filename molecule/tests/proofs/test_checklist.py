"""Runs the commands in docs/checklist.md and docs/exercises.md, and tests log forwarding.

Each test needs only a lab with east active.
"""

import json
import re
import subprocess

import pytest

from tests.support import ROOT
from tests.support.advisories import install_scanner, write_database
from tests.support.lab.clients import USERS_ENVIRONMENT, play, wait_until_ready
from tests.support.lab.regions import EVIDENCE
from tests.support.lab.watched import query
from tests.support.programs import succeeded
from tests.support.waiting import last_answer

#: Substitutions that adapt the checklist's commands to the lab. `holdfast health` may exit with 3, for warnings such as
#: DrillOverdue.
ON_THE_LAB = {
    "holdfast-deploy ": "bin/holdfast-deploy ",
    "-i prod": "-i inventories/lab",
    "ssh ": "bin/lab ssh lab-",
    "host=a1": "host=lab-a1",
    "holdfast health": "holdfast health || [ $? = 3 ]",
}
CERTIFICATE = (
    "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=syslog -addext subjectAltName=IP:127.0.0.1 -keyout "
    "/run/syslog.key"
)
RECEIVER = (
    "sleep 1800 | openssl s_server -quiet -accept 127.0.0.1:16514 -cert /run/syslog.pem -key /run/syslog.key > "
    "/run/syslog.out"
)


def sections(page: str) -> dict[str, str]:
    """A page's sections, keyed by the last word of their headings."""
    return {
        text.splitlines()[0].split()[-1].lower(): text for text in (ROOT / "docs" / page).read_text().split("\n## ")[1:]
    }


def scripts(text: str) -> list[str]:
    return [re.sub(r"(?m)^\$ ", "", block) for block in re.findall(r"```console\n(.*?)\n```", text, re.S)]


CHECKLIST, EXERCISES = sections("checklist.md"), sections("exercises.md")


def shell(script: str, **variables: str) -> subprocess.CompletedProcess[str]:
    command, environment = ["bash", "-exo", "pipefail", "-c", script], USERS_ENVIRONMENT | variables
    return subprocess.run(command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True)


def follow(lab, section: str, arguments: str = "") -> subprocess.CompletedProcess[str]:
    [script] = scripts(CHECKLIST[section])
    for old, new in ON_THE_LAB.items():
        script = script.replace(old, new)
    edge = lab.hosts["lab-a1"]["address"]
    return shell(script + arguments, CA=lab.ca_file, EDGE=edge, TOKEN=lab.token("write"), no_proxy=edge)


def write(lab, key: str) -> str:
    return (
        lab.client()
        .put(f"https://{lab.hosts['lab-a1']['address']}:5001/v1/kv/{key}", data="kept", timeout=10)
        .json()["version"]
    )


def wait_for_alert(lab, labels: str, present: bool) -> None:
    assert last_answer(300, lambda: bool(query(lab, "lab-ops1", f"ALERTS{{{labels}}}")) == present, bool, pause=3), (
        labels,
        present,
    )


@pytest.fixture(autouse=True)
def ready(lab):
    wait_until_ready(lab)


@pytest.mark.parametrize("section", [name for name in CHECKLIST if name not in ("verification", "audit")])
def test_checklist_commands_succeed(lab, section):
    succeeded(follow(lab, section))


def test_verify_has_every_check_that_the_checklist_names_and_finds_a_vulnerability(lab, tmp_path):
    scanner, database = install_scanner(tmp_path), write_database(tmp_path, {"pyyaml": "5.2", "flask": "999"})
    (EVIDENCE / "verify.json").unlink(missing_ok=True)
    done = follow(lab, "verification", f" -e verify_scanner={scanner} -e verify_advisory_directory={database}")
    assert done.returncode == 2 and "TEST-flask" in done.stdout, done.stdout[-5000:] + done.stderr
    items = {item["title"]: item for item in json.loads((EVIDENCE / "verify.json").read_text())["items"]}
    assert set(re.findall(r"\*([A-Z].*?)\*", "".join(CHECKLIST.values()))) <= set(items)
    failed = [item for item in items.values() if item["verdict"] == "FAIL"]
    assert len(failed) == 1, failed
    assert {host for host, text in failed[0]["evidence"].items() if "TEST-flask" in text} == {*lab.serving, "lab-dr1"}


def test_audit_names_the_writer(lab):
    version = write(lab, "greeting")
    done = succeeded(last_answer(60, lambda: follow(lab, "audit"), lambda done: version in done.stdout))
    assert any(line["version"] == version and line["actor"] for line in map(json.loads, done.stdout.splitlines()))


def test_log_forwarding_alerts_during_an_outage_then_catches_up_and_can_be_disabled(lab, tmp_path):
    # pending is enough: firing takes five minutes
    host, alert = lab.host("lab-a1"), 'alertname="LogForwardingFails", instance="lab-a1"'
    (tmp_path / "ca.pem").write_text(host.check_output(f"{CERTIFICATE} | tee /run/syslog.pem"))
    settings = {
        "logs_forward_host": "127.0.0.1",
        "logs_forward_port": 16514,
        "logs_forward_ca_file": str(tmp_path / "ca.pem"),
    }
    logs = ("playbooks/hosts.yml", "--tags", "logs", "--limit", "lab-a1")
    try:
        succeeded(play(*logs, variables=settings))
        version = write(lab, "forwarded")
        host.check_output("docker exec db_g1 redis-cli save")  # makes Redis log a line
        wait_for_alert(lab, alert, True)
        host.check_output("systemd-run --collect --unit=receiver sh -c %s", RECEIVER)
        # Search the text locally: sudo would log a search on the host, and the search would then match its own log
        # line.
        wanted = [version, "DB saved on disk", '"source": "systemd"']
        text = last_answer(
            90,
            lambda: host.run("cat /run/syslog.out").stdout,
            lambda text: all(word in text for word in wanted),
            pause=2,
        )
        assert [word for word in wanted if word not in text] == [], host.run(
            "journalctl -u holdfast-logs-forward -u receiver -n 20"
        ).stdout
        wait_for_alert(lab, alert, False)
    finally:
        host.run("systemctl stop receiver")
        succeeded(play(*logs))
    assert not host.file("/var/lib/prometheus/node-exporter/holdfast_logs_forward.prom").exists


@pytest.mark.parametrize("name", EXERCISES)
def test_exercise_raises_its_alert_and_the_fix_resolves_it(lab, name):
    fault, fix = scripts(EXERCISES[name])
    alert = 'alertstate="firing", alertname="{}"'.format(re.search(r"\(alerts/(\w+)", EXERCISES[name])[1])
    wait_for_alert(lab, alert, False)
    write(lab, name)
    succeeded(shell(fault))
    try:
        wait_for_alert(lab, alert, True)
    finally:
        succeeded(shell(fix))
    wait_until_ready(lab)
    wait_for_alert(lab, alert, False)
    assert lab.client().get(f"{lab.edges[0]['cp']}/v1/kv/{name}", timeout=10).text == "kept"
