"""What `holdfast-deploy run` prints: progress, the runbook's findings and its result, with Ansible's own output in a
log.
"""

import json
import os
import pty
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support import ROOT
from tests.support.init_arguments import ZONES, arguments
from tests.support.programs import write_program
from tests.support.runs import Runs

LAUNCHER = Path(__file__).with_name("deploy_launcher.py")
SHORT = """
- name: "2 Preflight: look around"
  hosts: one
  tasks:
    - ansible.builtin.debug: {msg: [first finding, "key \\e[2J"]}
    - ansible.builtin.debug: {msg: "{{ item }}"}
      loop: [from a loop, '{"event": "REPAIR_PROGRESS", "node": "db_g1", "absent": []}',
             {key: "a, b", now: {value: null}}]
    - ansible.builtin.assert: {that: true, success_msg: 3 backups restored}
    - ansible.builtin.raw: test -e {{ inventory_dir }}/fixed || ls /no-such-file
      when: broken is defined
    - ansible.builtin.fail: {msg: [Two nodes are down., Start them.]}
      when: refused is defined
"""
SLOW = """
- name: 5 Switch
  hosts: one
  tasks:
    - name: Copy
      ansible.builtin.raw: timeout 45 sh -c 'until test -e {{ inventory_dir }}/go; do sleep 0.1; done'
"""


class Deploy(Runs):
    def __init__(self, place: Path) -> None:
        super().__init__(place)
        self.variables = {"XDG_STATE_HOME": str(place), "ANSIBLE_STRATEGY": "linear", "PYTHONPATH": str(ROOT / "cli")}
        (place / "runbooks/short.yml").write_text(SHORT)
        write_program(place / "holdfast-deploy", f"#!{sys.executable}\n{LAUNCHER.read_text()}")

    def command(self, *arguments: str, runbook: str = "move", **options: str) -> list[str]:
        return [str(self.place / "holdfast-deploy"), "run", runbook, *super().command(*arguments, **options)[2:]]

    def environment(self, user: str = "anna") -> dict[str, str]:
        return super().environment(user) | self.variables

    def short(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = self.command(*arguments, runbook="short")
        return subprocess.run(command, env=self.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def logs(self) -> list[Path]:
        return list(self.place.glob("holdfast/log/*"))


@pytest.fixture
def deploy(tmp_path):
    return Deploy(tmp_path)


def phases(output: str) -> list[tuple[str, str]]:
    return re.findall(r"(\d) [A-Z][\w ]+? +(ok|skipped|FAILED|interrupted) +\d+\.\d s", output)


def test_at_a_terminal_the_plan_is_confirmed_and_the_run_ends_with_its_result(deploy):
    code, output = deploy.at_a_terminal("east")
    assert code == 0 and output.index("nothing is lost") < output.index("Type east"), output
    assert phases(output) == [("1", "ok"), ("3", "ok"), ("5", "ok"), ("6", "ok"), ("7", "skipped"), ("8", "ok")], output
    [record], [log] = deploy.place.glob("evidence/*/record.json"), deploy.logs()
    assert re.search(
        rf"Verdict: +passed\s+RTO: +3.5 s .*\s+RPO: +0.0 s .*\s+Lost writes: +0\s+Record: +{record}\s+Log: +{log}\s*$",
        output,
    )
    assert (
        "TASK [" not in output and "TASK [Wait for the switch]" in log.read_text() and log.stat().st_mode & 0o077 == 0
    )


def test_findings_are_text_and_a_failure_ends_with_its_cause_and_a_command_that_works(deploy):
    done = deploy.short("-e", "broken=1")
    assert done.returncode == 2 and phases(done.stdout) == [("2", "FAILED")], done
    looped = ["from a loop", 'Repair progress: node "db_g1"', 'key "a, b", now (value null)']
    assert re.findall(r"^    one: (.*)", done.stdout, re.M) == [
        "first finding",
        "key \\x1b[2J",
        *looped,
        "3 backups restored",
    ]
    assert re.search(r"Cause: .*\n.*\n +ls: .*no-such-file", done.stdout), done.stdout
    (deploy.place / "fixed").touch()
    again = subprocess.run(
        shlex.split(done.stdout.splitlines()[-1]), env=deploy.environment(), capture_output=True, text=True
    )
    assert again.returncode == 0 and phases(again.stdout) == [("2", "ok")], again


@pytest.mark.timeout(120)
@pytest.mark.parametrize("terminal", [True, pytest.param(False, marks=pytest.mark.long)])
def test_a_long_task_keeps_showing_its_time(deploy, terminal):
    (deploy.place / "runbooks/slow.yml").write_text(SLOW)
    reader, writer = pty.openpty() if terminal else os.pipe()
    pipes = {"stdin": subprocess.DEVNULL, "stdout": writer}
    with subprocess.Popen(deploy.command(runbook="slow"), env=deploy.environment(), **pipes) as process:
        os.close(writer)
        output = b""
        while len(set(re.findall(rb"5 Switch ... (\d+) s  Copy", output))) < 2:
            more = os.read(reader, 4096)
            assert more, output
            output += more
        (deploy.place / "go").touch()
    os.close(reader)
    assert process.returncode == 0


def test_a_custom_stdout_callback_is_the_only_writer_to_stdout(deploy):
    deploy.variables["ANSIBLE_STDOUT_CALLBACK"] = "ansible.posix.json"
    done = deploy.short("-e", "refused=1")
    assert done.returncode == 2 and json.loads(done.stdout)["stats"]["one"]["failures"] == 1 and not deploy.logs()
    assert re.search(r"Cause: .*Two nodes are down.\s+Start them.", done.stderr), done.stderr


@pytest.mark.parametrize(
    "option", ["-v", *(pytest.param(option, marks=pytest.mark.long) for option in ("--diff", "--list-tasks"))]
)
def test_options_that_ask_for_ansibles_output_get_it(deploy, option):
    done = deploy.short(option)
    assert (
        done.returncode == 0
        and "2 Preflight: look around" in done.stdout
        and not phases(done.stdout)
        and not deploy.logs()
    ), done


@pytest.mark.long
def test_an_unwritable_log_does_not_stop_the_run_and_passwords_are_not_printed(deploy):
    (deploy.place / "holdfast").touch()
    done = deploy.short("-e", "broken=1 ansible_become_password=hunter2")
    assert (
        done.returncode == 2 and "TASK [" in done.stdout and "Next:" in done.stdout and "hunter2" not in done.stdout
    ), done


@pytest.mark.long
@pytest.mark.parametrize(("sent", "code"), [(signal.SIGINT, 99), (signal.SIGTERM, -signal.SIGTERM)])
def test_an_interrupted_run_ends_with_the_command_that_resumes_it(deploy, sent, code):
    del deploy.variables["ANSIBLE_STRATEGY"]
    process = deploy.start("-e", "ticks=900")
    deploy.until_it_waits(process)
    process.send_signal(sent)
    output = process.communicate(timeout=120)[0]
    (deploy.place / "go").touch()
    assert process.returncode == code and phases(output)[-1] == ("5", "interrupted") and deploy.lock(), output
    assert shlex.split(output.splitlines()[-1]) == deploy.command("-e", "ticks=900"), output


@pytest.mark.long
def test_a_dry_run_shows_the_plan_and_asks_nothing(deploy):
    process = deploy.start("--check", confirm="")
    output = process.communicate(timeout=120)[0]
    assert process.returncode == 0 and "nothing is lost" in output and "Verdict:" in output and not deploy.records(), (
        output
    )


@pytest.mark.long
def test_preflight_within_a_runbook_shows_the_hosts_without_suggesting_site(deploy):
    place = deploy.place / "prod"
    subprocess.run([ROOT / "bin/holdfast-deploy", "init", *arguments(place, ZONES)], check=True)
    first = yaml.safe_load((ROOT / "playbooks/preflight.yml").read_text())[:1]  # the first play contacts no host
    for name in ("group_vars", "vars"):
        (deploy.place / "runbooks" / name).symlink_to(ROOT / "playbooks" / name)
    (deploy.place / "runbooks/first.yml").write_text(yaml.safe_dump(first))
    output = subprocess.check_output(
        [deploy.place / "holdfast-deploy", "run", "first", "-i", place], env=deploy.environment(), text=True
    )
    assert "a1.example.net" in output and "holdfast-deploy site" not in output, output
