"""When an external program fails, its own error is shown as the cause and determines the suggested fix."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
import supported_python
from holdfast_cli import playbook
from holdfast_cli.deploy import ssh
from holdfast_cli.lab import hosts, machine
from holdfast_cli.progress import Report, answered
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.lab import inventory

from tests.support.missing_programs import require
from tests.support.stubs import Reply, Stub


@pytest.fixture
def report(tmp_path):
    return Report("test", 1, tmp_path)


@pytest.fixture
def failing(tmp_path, monkeypatch):
    """Puts a program on PATH that fails with this message."""
    (tmp_path / "bin").mkdir()
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    return lambda name, message, code=1: Stub(tmp_path / "bin" / name, {"*": Reply(stderr=message, code=code)})


def problem_of(function, *arguments, **options):
    with pytest.raises(Problem) as raised:
        function(*arguments, **options)
    return raised.value


@pytest.mark.parametrize("mode", [0o777, 0o555], ids=["apt", "read-only checkout"])
def test_bin_test_without_root_suggests_sudo(mode):
    require("apt-get")
    with tempfile.TemporaryDirectory() as name:  # not tmp_path, which only its owner can enter
        place = Path(name)
        for directory in ("bin", "cli", "lib", "roles/_common"):
            shutil.copytree(paths.ROOT / directory, place / directory)
        for file in ("pyproject.toml", ".gitignore"):
            shutil.copy(paths.ROOT / file, place)
        (place / "bin/apt-get").symlink_to("/usr/bin/apt-get")  # the only program on PATH, to simulate a new machine
        place.chmod(mode)
        user = {"user": 65534, "group": 65534} if os.geteuid() == 0 else {}
        python = shutil.which("python3", path=os.defpath) or ""  # the running one may be in root's home directory
        if supported_python.problem(python, supported_python.version_of(python)):
            python = os.path.realpath(sys.executable)
        env = {"PATH": f"{place}/bin", "HOLDFAST_CONTROL": "native"}
        done = subprocess.run(
            [python, "bin/test", "--fast"], cwd=place, env=env, capture_output=True, text=True, **user
        )
    assert done.returncode == 1 and "Fix:   sudo bin/test --fast\n" in done.stdout and not done.stderr, (
        done.stdout + done.stderr
    )


@pytest.mark.parametrize(
    ("command", "cause", "fix"),
    [
        (["cp", __file__, "/dev/full"], "/dev/full", "df -h"),
        (["sh", "-c", "kill -9 $$"], "signal 9", "dmesg"),
        (["no-such-program"], "no-such-program", "no-such-program"),
        (["sh", "-c", "echo E: unheard of; echo cleaning up; exit 1"], "unheard of", "fallback"),
    ],
)
def test_the_reason_comes_from_the_program(report, command, cause, fix):
    problem = problem_of(
        report.command, command, cause="a step failed", fix="fallback", env=os.environ | {"LC_ALL": "C"}
    )
    assert cause in problem.cause and fix in problem.fix


@pytest.mark.parametrize(
    ("message", "in_use"), [("Pool overlaps with other one on this address space", True), ("iptables failed", False)]
)
def test_another_address_range_is_suggested_only_if_this_one_is_in_use(report, failing, monkeypatch, message, in_use):
    failing("docker", f"Error response from daemon: {message}")
    monkeypatch.setattr(inventory, "forget_addresses", lambda: None)
    problem = problem_of(hosts.make_network, report, hosts.Lab("192.0.2.0/24", "admin", []))
    assert message in problem.cause and ("HOLDFAST_LAB_PREFIX" in problem.fix) is in_use


def test_a_permission_error_on_the_docker_socket_is_not_reported_as_a_missing_lab(failing):
    failing("docker", "dial unix /var/run/docker.sock: connect: permission denied")
    assert "docker.sock" in problem_of(machine.docker_is_running).cause


def test_a_stopped_container_is_reported_with_dockers_error_not_as_a_slow_boot(failing):
    failing("docker", "Error response from daemon: container 3f2a is not running")
    assert "3f2a" in problem_of(hosts._wait_until_usable, None, hosts.Host("one", "127.0.0.1", "a", "east", True)).cause


@pytest.mark.parametrize(
    ("message", "code"), [("Connection reset by peer", 255), ("sudo: sorry, you must have a tty to run sudo", 1)]
)
def test_not_every_failure_of_sudo_is_a_wrong_password(failing, message, code):
    failing("ssh", message, code)
    connection = ssh.Way("one", "127.0.0.1", 1, "admin", "", "", over_ssh=True, by_sudo=True, checks_key=True)
    [host] = ssh.try_password([ssh.Seen(connection)], "password")
    assert message in host.wrong


def test_a_crash_of_ansible_is_shown(report, failing, monkeypatch, tmp_path):
    failing("ansible-playbook", "ModuleNotFoundError: No module named jinja2")
    monkeypatch.setattr(paths, "VENV", tmp_path)
    with report.step("Run") as step:
        assert "jinja2" in problem_of(playbook.play, report, step, ["site.yml"], "again").cause


def test_a_command_without_a_log_shows_the_programs_output(capsys):
    def command():
        raise Problem("cause", "fix", "line 7 of hosts.yml")

    assert answered(command) == 1 and "line 7 of hosts.yml" in capsys.readouterr().out
