"""Runs each release's own client tests, taken from Git, against the current client and service.

A failure means that a program written for that release may break. Fix the client, or list the difference here and in
docs/older-releases.md.
"""

import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support import ROOT
from tests.support.missing_programs import require
from tests.support.releases import export

pytestmark = pytest.mark.long


class Difference(NamedTuple):
    """An intended difference, as an edit to a release's test, so that the rest of that test still applies."""

    file: str
    old: str
    new: str
    reason: str


#: Released commit -> its intended differences. f06a5c5 and 78c018f (0.1.0) had no client.
RELEASES: dict[str, list[Difference]] = {
    "76714929": [],  # 0.2.0
    "f1c6e9dd": [  # 0.3.0
        Difference(
            "test_simulated_faults.py",
            "LockLost, LockTimeout, OutcomeUnknown, RateLimited}",
            "LockLost, __import__('holdfast_client').LockBusy, OutcomeUnknown, RateLimited}",
            (
                "The test compares exact types. "
                "A busy lock now raises LockBusy, a subclass of LockTimeout, to tell it from an outage."
            ),
        ),
    ],
    "5821e37e": [  # 0.4.0
        Difference(
            "test_lock_command.py",
            "keeper.children(holder.pid) - {command}",
            "[pid for pid in keeper.children(holder.pid) if command in keeper.children(pid)]",
            "The test looks for the internal keeper process, which is now the command's parent.",
        ),
    ],
}
#: The helper modules that the releases' tests import, by their names then.
HELPERS = {
    "cluster": "tests.support.service.cluster",
    **{name: f"tests.support.{name}" for name in ("authority", "loaded_ansible", "programs", "redis_tasks")},
}
#: The releases' round trips default to as many as a million keys. test_command.py checks memory use at full size.
KEYS = "2000"


def run_tests(release: str, place: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """The tests and local_servers.py are the release's. The configuration and HELPERS are this checkout's."""
    export(f"{release}:tests/client", place)
    export(f"{release}:tests/support", place, "local_servers.py")
    for name, module in HELPERS.items():
        (place / f"{name}.py").write_text(f"from {module} import *\n")
    for difference in RELEASES[release]:
        text = (place / difference.file).read_text()
        assert text.count(difference.old) == 1, difference
        (place / difference.file).write_text(text.replace(difference.old, difference.new))
        print(f"Intended difference from {release}: {difference.reason}")
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-c",
        ROOT / "pyproject.toml",
        "--rootdir",
        place,
        "--confcutdir",
        place,
        place,
    ]
    env = os.environ | {"CLIENT_KEYS": KEYS, "PYTEST_ADDOPTS": "", "HOLDFAST_REQUIRE_PROGRAMS": "1"}
    # without a terminal, on which SIGINT would count as Ctrl-C
    done = subprocess.run(
        [*command, *arguments], cwd=place, env=env, capture_output=True, text=True, start_new_session=True
    )
    print(done.stdout.strip().rpartition("\n")[2])
    return done


@pytest.fixture(autouse=True)
def programs():
    require("git", "redis-server")


@pytest.mark.parametrize("release", RELEASES)
def test_a_releases_own_tests_pass(release, tmp_path):
    done = run_tests(release, tmp_path)
    assert done.returncode == pytest.ExitCode.OK, done.stdout + done.stderr


def test_a_changed_exception_is_detected(tmp_path):
    (tmp_path / "mutant.py").write_text("from holdfast_client import lock; lock.LockBusy = lock.Unavailable")
    done = run_tests("76714929", tmp_path, "-p", "mutant", "-k", "test_a_lock_excludes_others")
    assert done.returncode == pytest.ExitCode.TESTS_FAILED and "errors.Unavailable" in done.stdout
