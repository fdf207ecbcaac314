"""What the tests of a system that serves share: SSH connections, and a second run of the playbook beside those that only look."""

import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from subprocess import CompletedProcess

import pytest
from clients import play
from measured import hosts_first

#: What these files try with every change harms neither host of the second run, and measures nothing.
BESIDE_THE_SECOND_RUN = "alert_pages audit_log edges hosts images kv monitoring_pages registry".split()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    def turn(item: pytest.Function) -> int:
        beside = item.path.stem.removeprefix("test_") in BESIDE_THE_SECOND_RUN and not item.get_closest_marker("long")
        return 0 if beside else 1 if "second_run" in item.fixturenames else 2

    items.sort(key=turn)


@pytest.fixture(scope="session", autouse=True)
def second_run_begun(request):
    """On one zone and the operations host, which is every role."""

    def run() -> CompletedProcess[str]:
        with hosts_first():  # the service has deadlines of its own in the tests beside it
            return play("playbooks/site.yml", "--limit", "lab-c1,lab-ops1")

    wanted = any("second_run" in item.fixturenames for item in request.session.items)
    with ThreadPoolExecutor() as beside:
        yield beside.submit(run) if wanted else None


@pytest.fixture
def second_run(second_run_begun):
    return second_run_begun.result()


@pytest.fixture(scope="session")
def ssh_options() -> Iterator[str]:
    """They ask the hosts hundreds of things, and no host goes away: one connection to each is enough."""
    with tempfile.TemporaryDirectory(dir="/tmp") as sockets:  # their path must be short
        shared = f"-o ControlMaster=auto -o ControlPersist=60s -o ControlPath={sockets}/%C"
        yield f"{shared} -o ServerAliveInterval=5 -o ServerAliveCountMax=3"
