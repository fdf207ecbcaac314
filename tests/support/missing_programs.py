"""A pytest plugin that skips a test whose program is not installed, and names the program.

bin/test installs them all and sets HOLDFAST_REQUIRE_PROGRAMS=1, which makes a missing one a failure.

A test that starts one of PROGRAMS itself needs to do nothing. If a script or a playbook starts it, call `require`, or
add to INDIRECT.
"""

import os
import shutil
from collections.abc import Generator
from pathlib import Path
from typing import NoReturn

import pytest

from tests.support import ROOT

REQUIRED = os.environ.get("HOLDFAST_REQUIRE_PROGRAMS") == "1"
#: The directory into which bin/test unpacks Debian packages.
UNPACKED = ROOT / ".venv/debian"
#: A test is skipped only if the missing program is listed here. Any other, such as a misspelled name, fails the test.
PROGRAMS = set(
    (
        "apt-config curl dehydrated docker-registry gdnsd git haproxy ip logrotate named openssl pebble ps "
        "redis-check-aof redis-cli redis-server restic restic-rest-server ssh ssh-add ssh-agent ssh-keygen unshare"
    ).split()
)
#: Test directory or file -> the programs that it starts indirectly, through a script or playbook.
INDIRECT: dict[str, tuple[str | Path, ...]] = {
    "app/tests/integration/test_backlog_benchmark.py": ("redis-server",),
    "app/tests/integration/test_backup_nodes.py": ("redis-server",),
    "app/tests/integration/test_drill_keys.py": (Path("/usr/bin/redis-cli"),),
    "app/tests/integration/test_envelope.py": ("redis-server",),
    "tests/repositories": ("restic",),
    "tests/restores": ("redis-server", "restic"),
    "tests/roles/acme": ("dehydrated", "gdnsd", "pebble"),
    "tests/roles/logs/test_log_collection.py": (UNPACKED / "rsyslog-openssl",),
    "tests/roles/monitoring/test_monitoring_looks.py": (UNPACKED / "prometheus",),
    "tests/roles/redis_node/test_redis_torn_log.py": ("redis-server",),
}


def require(*programs: str | Path) -> None:
    """Skip or fail the test unless all programs exist. Each is a name on PATH, or a path."""
    for program in programs:
        if not (os.access(program, os.R_OK) if isinstance(program, Path) else shutil.which(program)):
            unavailable(f"{Path(program).name} is not installed")


def unavailable(reason: str) -> NoReturn:
    if REQUIRED:
        pytest.fail(reason)
    pytest.skip(f"{reason}; sudo bin/test runs this test")


def pytest_configure() -> None:
    os.environ["HOLDFAST_CONTROL"] = "native"  # run the commands under test directly, not inside the control container
    os.environ["PATH"] = f"{ROOT}/.venv/bin:{os.environ.get('PATH', os.defpath)}:{ROOT}/.venv/fallbacks"
    os.environ["PYTHONPATH"] = f"{ROOT}/app/src"  # for subprocesses, as in bin/test


def pytest_runtest_setup(item: pytest.Item) -> None:
    for tests, programs in INDIRECT.items():
        if item.path.is_relative_to(ROOT / tests):
            require(*programs)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call() -> Generator[None, object, object]:
    try:
        return (yield)
    except (FileNotFoundError, PermissionError) as error:  # only its owner can enter UNPACKED
        path = Path(os.fsdecode(error.filename or ""))
        if path.is_relative_to(UNPACKED) or (path.name in PROGRAMS and path.parent in (Path(), ROOT / ".venv/bin")):
            require(path if path.is_absolute() else path.name)
        raise


@pytest.hookimpl(wrapper=True, specname="pytest_runtest_setup")
def pytest_runtest_setup_fixtures() -> Generator[None, object, object]:
    return (yield from pytest_runtest_call())
