"""Unsupported Pythons are refused with one message, and `.venv` is reinstalled when its interpreter or requirements
change.
"""

import os
import shutil
import subprocess
import sys

import pytest
from holdfast_cli import progress
from holdfast_cli.lab import machine
from holdfast_ops import paths

from tests.support import ROOT
from tests.support.programs import write_program

LAUNCHERS = sorted(path.name for path in (ROOT / "bin").iterdir() if "holdfast_cli" in path.read_text())
FAKED = (
    "import runpy, sys; sys.version_info = (3, int(sys.argv[1]), 0); del sys.argv[:2]; "
    "runpy.run_path(sys.argv[0], run_name='__main__')"
)


@pytest.fixture
def report(tmp_path, monkeypatch):
    """A Report for a temporary checkout with empty requirements."""
    (tmp_path / "requirements.txt").touch()
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    monkeypatch.setattr(paths, "VENV", tmp_path / ".venv")
    return progress.Report("test", 1, tmp_path)


def launch_as(minor, launcher, tmp_path):
    """Start a launcher on Python 3.`minor`, in a checkout without `.venv`. Only `tmp_path` is on PATH."""
    for name in ("bin", "lib", "cli"):
        shutil.copytree(ROOT / name, tmp_path / name)
    command = [sys.executable, "-c", FAKED, minor, tmp_path / "bin" / launcher, "--help"]
    return subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True)


@pytest.mark.parametrize("minor", ["12", "16"])
@pytest.mark.parametrize("launcher", LAUNCHERS)
def test_launchers_refuse_an_unsupported_python(launcher, minor, tmp_path):
    done = launch_as(minor, launcher, tmp_path)
    [message] = done.stderr.splitlines()
    assert done.returncode == 1 and f"3.{minor}" in message and "3.13 to 3.15" in message and message.endswith(launcher)


@pytest.mark.parametrize("launcher", LAUNCHERS)
def test_launchers_restart_with_a_supported_python_that_works(launcher, tmp_path):
    write_program(tmp_path / "python3.15", "#!/bin/sh\nexit 127\n")  # like the shim of a version that is not selected
    write_program(tmp_path / "python3.14", '#!/bin/sh\nif [ "$1" = -c ]; then echo 3 14; else echo "$@"; fi\n')
    assert launch_as("11", launcher, tmp_path).stdout == f"{tmp_path}/bin/{launcher} --help\n"


def test_ansible_on_an_old_python_stops_before_its_first_task(tmp_path):
    (tmp_path / "play.yml").write_text(
        f"- {{hosts: all, tasks: [ansible.builtin.raw: touch {tmp_path}/changed], gather_facts: false}}"
    )
    faked = "import sys, ansible.cli.playbook as p; sys.version_info = (3, 12, 0); p.main()"
    env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    command = [sys.executable, "-c", faked, "-i", "one,", "-c", "local", tmp_path / "play.yml"]
    done = subprocess.run(command, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert (done.returncode, (tmp_path / "changed").exists()) == (2, False), done.stdout + done.stderr
    assert "python3.15 -m venv --clear" in done.stderr


@pytest.mark.parametrize("script", ["echo 3 12", "echo 3 16", "exit 1"])
def test_an_unusable_holdfast_python_leaves_the_virtualenv_alone(report, tmp_path, monkeypatch, script):
    (paths.VENV / "lib").mkdir(parents=True)
    write_program(tmp_path / "python", f"#!/bin/sh\n{script}\n")
    monkeypatch.setenv("HOLDFAST_PYTHON", f"{tmp_path}/python")
    with pytest.raises(progress.Problem, match=f"{tmp_path}/python"):
        machine.python_requirements(report)
    assert (paths.VENV / "lib").exists()


@pytest.mark.long
def test_the_virtualenv_is_reinstalled_if_requirements_change_or_its_interpreter_is_removed(
    report, tmp_path, monkeypatch
):
    monkeypatch.setenv("HOLDFAST_PYTHON", sys.executable)
    assert [machine.python_environment(report) for _ in range(2)] == ["installed", "there"]
    (tmp_path / "requirements.txt").write_text("# changed\n")
    assert machine.python_environment(report) == "installed"
    (paths.VENV / "bin/restic").touch()
    (paths.VENV / "bin/python").unlink()
    (paths.VENV / "bin/python").symlink_to(tmp_path / "removed-by-a-distribution-upgrade")
    assert machine.python_environment(report) == "installed" and (paths.VENV / "bin/restic").exists()
    subprocess.run([paths.VENV / "bin/pip", "--version"], check=True)
