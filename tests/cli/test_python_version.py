"""Unsupported Pythons are refused with one message, and `.venv` is reinstalled when its interpreter or requirements
change.
"""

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


@pytest.mark.parametrize("minor", ["10", "16"])
@pytest.mark.parametrize("launcher", LAUNCHERS)
def test_launchers_refuse_an_unsupported_python(launcher, minor):
    done = subprocess.run(
        [sys.executable, "-c", FAKED, minor, ROOT / "bin" / launcher, "--help"], capture_output=True, text=True
    )
    [message] = done.stderr.splitlines()
    assert done.returncode == 1 and f"3.{minor}" in message and "3.11 to 3.15" in message and message.endswith(launcher)


@pytest.mark.parametrize("script", ["echo 3 10", "echo 3 16", "exit 1"])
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
