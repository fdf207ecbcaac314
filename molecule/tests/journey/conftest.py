"""The release journey: one deployment goes through everything that an operator does with a release, under load.

It has two regions, a witness, SFTP backups, the state backend and `init`'s defaults, and automatic failover is armed.
UPGRADE_FROM names the release that is installed first, and defaults to the last one.

Each test continues from the one before. `bin/test proofs journey --resume` continues after the last one that passed.
"""

import os
import socket
from contextlib import contextmanager, nullcontext
from types import SimpleNamespace

import pytest
from holdfast_cli.dev import affected, proofs
from holdfast_ops import paths

from tests.support.conda_forge import installed
from tests.support.lab.access import PORTS
from tests.support.lab.background_load import writing
from tests.support.lab.journey import FROM_0_2, RELEASE, Operator, recall
from tests.support.programs import succeeded
from tests.support.resumable import Resumable
from tests.support.tfstate_project import Project, Tunnel, proxy
from tests.support.tfstate_steps import failed


def pytest_configure(config):
    # `bin/lab down` removes the file together with the hosts.
    progress = paths.STATE / "journey.progress"
    resume = bool(os.environ.get(proofs.RESUME_VARIABLE))
    config.pluginmanager.register(Resumable(progress, f"{RELEASE} {affected.product()}", resume))


@pytest.fixture(scope="session")
def link():
    """A relay to the SFTP server, to which a test can add latency."""
    server = recall("server")
    server.start()
    try:
        with server.proxied(recall("port")) as relay:
            yield relay
    finally:
        server.stop()


@pytest.fixture
def user(link):
    return Operator()


@pytest.fixture
def load_with_outage(user):
    with writing(user) as applications:
        yield applications


@pytest.fixture
def load(load_with_outage):
    """Background writes, of which none may fail."""
    yield
    assert [one.error_log(0) for one in load_with_outage if one.errors(0)] == []


@contextmanager
def locked_state(project: Project):
    """Keep an apply running during the block. Afterwards it must still hold its lock, and be able to save its state."""
    project.init()
    succeeded(project.apply(1))
    state = project.request("GET").json()
    with project.paused_apply(2) as finish:
        holder = failed(project.apply(3), r"ID=[0-9a-f-]{36}")[0]
        yield
        assert project.request("GET").json()["lineage"] == state["lineage"]
        failed(project.apply(3), holder)
        succeeded(finish())
    project.assert_no_changes(2)


@pytest.fixture
def running_apply(user, tmp_path, tmp_path_factory):
    if FROM_0_2:
        yield nullcontext()
        return
    tofu = installed("tofu", tmp_path_factory.mktemp("programs"))
    site = SimpleNamespace(token=user.token("write"), ca_file=user.ca_file)
    edge = (user.hosts["lab-a1"]["address"], PORTS["cp"])
    with proxy(Tunnel, connect=lambda: socket.create_connection(edge, 3)) as tunnel:
        yield locked_state(Project(tofu, tmp_path, site, tunnel))
