"""Fixtures for a deployed lab: shared SSH connections, and a second run of site.yml in the background to check
idempotence.
"""

import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from subprocess import CompletedProcess

import pytest

from tests.support.lab.clients import play
from tests.support.lab.measured import hosts_first

#: Test files that neither disrupt hosts nor measure time, and so may run while site.yml runs again. Tests marked long
#: are excluded.
SAFE_DURING_SECOND_RUN = "alert_pages audit_log edges hosts images kv monitoring_pages".split()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    def order(item: pytest.Function) -> int:
        concurrent = item.path.stem.removeprefix("test_") in SAFE_DURING_SECOND_RUN and not item.get_closest_marker(
            "long"
        )
        return 0 if concurrent else 1 if "second_run" in item.fixturenames else 2

    items.sort(key=order)


@pytest.fixture(scope="session", autouse=True)
def second_run_begun(request):
    """Start site.yml in the background on one zone and the operations host, which together use every role."""

    def run() -> CompletedProcess[str]:
        with hosts_first():  # without CPU priority, the service could time out in the concurrent tests
            return play("playbooks/site.yml", "--limit", "lab-c1,lab-ops1")

    wanted = any("second_run" in item.fixturenames for item in request.session.items)
    with ThreadPoolExecutor() as pool:
        yield pool.submit(run) if wanted else None


@pytest.fixture
def second_run(second_run_begun):
    return second_run_begun.result()


@pytest.fixture(scope="session")
def ssh_options() -> Iterator[str]:
    """Share one SSH connection per host: these tests run hundreds of commands, and no host goes down."""
    with tempfile.TemporaryDirectory(dir="/tmp") as sockets:  # socket paths must be short
        shared = f"-o ControlMaster=auto -o ControlPersist=60s -o ControlPath={sockets}/%C"
        yield f"{shared} -o ServerAliveInterval=5 -o ServerAliveCountMax=3"
