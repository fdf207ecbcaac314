"""The plugin that lets the release journey continue after its last passed test."""

import subprocess
import sys

import pytest

from tests.support import ROOT

CONFTEST = """
import os, pathlib
from tests.support.resumable import Resumable

def pytest_configure(config):
    config.pluginmanager.register(Resumable(pathlib.Path("progress"), os.environ["CODE"], bool(os.environ["RESUME"])))
"""
STEPS = """
import pathlib, pytest

@pytest.fixture
def step(request):
    with open("ran", "a") as ran:
        ran.write(request.param)
    yield request.param
    assert not pathlib.Path(f"{request.param}.teardown").exists()

@pytest.mark.parametrize("step", "abc", indirect=True)
def test_step(step):
    assert not pathlib.Path(f"{step}.call").exists()
    if pathlib.Path(f"{step}.interrupt").exists():
        raise KeyboardInterrupt
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_steps.py").write_text(STEPS)

    def run(code="same", resume="1"):
        (tmp_path / "ran").write_text("")
        env = {"CODE": code, "RESUME": resume, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        subprocess.run([sys.executable, "-m", "pytest", "-x"], cwd=tmp_path, env=env, capture_output=True)
        return (tmp_path / "ran").read_text()

    return run


@pytest.mark.parametrize("fault", ["call", "teardown", "interrupt"])
def test_a_run_continues_with_the_step_that_did_not_pass(run, tmp_path, fault):
    (tmp_path / f"b.{fault}").touch()
    assert run() == "ab"
    (tmp_path / f"b.{fault}").unlink()
    assert run() == "bc"


@pytest.mark.parametrize("difference", [{"code": "changed"}, {"resume": ""}])
def test_a_run_starts_again_on_other_code_or_without_resume(run, tmp_path, difference):
    (tmp_path / "b.call").touch()
    run()
    assert run(**difference) == "ab"
