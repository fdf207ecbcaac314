"""`bin/test --quick` selects by measured cost, and `--rest` runs whatever it has not seen pass."""

import subprocess
import sys

import pytest
from holdfast_cli.dev import costs, quick, tests
from holdfast_ops import paths

from tests.support import ROOT
from tests.support.git_clones import git

SAMPLE = """
import time, pytest

@pytest.fixture(scope="module")
def server():
    time.sleep(0.6)

def test_first_user(server): pass
def test_second_user(server): pass
def test_cheap(): pass
def test_skipped(): pytest.skip()
def test_failing(): assert False
"""


def run_sample(place, *options):
    (place / "test_sample.py").write_text(SAMPLE)
    command = [sys.executable, "-m", "pytest", "-c/dev/null", f"--rootdir={place}", *quick.PLUGIN, *options, place]
    environment = {"PYTHONPATH": f"{ROOT}:{ROOT}/cli:{ROOT}/lib:{ROOT}/app/src", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    subprocess.run(command, env=environment, capture_output=True, check=False)


def names(found):
    return {test.partition("::")[2] for test in found}


def test_a_shared_fixture_counts_for_each_user_and_the_rest_has_all_that_did_not_pass(tmp_path):
    first, second = tmp_path / "first.jsonl", tmp_path / "second.jsonl"
    run_sample(tmp_path, f"--record={first}")
    assert names(costs.updated(set(), costs.latest(first))) == {"test_first_user", "test_second_user"}
    run_sample(tmp_path, f"--record={second}", f"--except-passed={first}")
    assert names(one.test for one in costs.latest(second)) == {"test_skipped", "test_failing"}


def test_the_list_keeps_what_was_not_measured_and_releases_what_became_cheap(tmp_path):
    costly = {"a.py::test_unmeasured", "a.py::test_faster", "b.py::Group::test_skipped"}
    measured = [
        costs.Measured("a.py::test_faster[x]", 0.1, True),
        costs.Measured("b.py::Group::test_skipped", 0, False),
    ]
    measured += [costs.Measured(f"c.py::test_many[{case}]", 0.4, True) for case in range(10)]
    (tmp_path / "list").write_text(costs.as_text(costs.updated(costly, measured)))
    assert costs.listed(tmp_path / "list") == costly - {"a.py::test_faster"} | {"c.py::test_many"}


@pytest.mark.parametrize("file", ["tracked", "new"])
def test_an_edit_voids_the_quick_run(tmp_path, monkeypatch, file):
    (checkout := tmp_path / "checkout").mkdir()
    monkeypatch.setattr(paths, "ROOT", checkout)
    monkeypatch.setattr(quick, "PASSED_ON", tmp_path / "passed")
    (checkout / "tracked").touch()
    for command in (["init"], ["add", "."], ["commit", "-m", "First"]):
        git(checkout, *command)
    (checkout / "new").touch()
    quick.passed(quick.checkout_state())
    assert quick.has_passed()
    (checkout / file).write_text("edited")
    assert not quick.has_passed()


def test_the_rest_repeats_no_linter_and_drops_no_other():
    rest = quick.for_gate(tests.STAGES["lint"], after_quick=True)
    assert sorted(rest + quick.STAGES["ruff and mypy"]) == sorted(tests.STAGES["lint"])
