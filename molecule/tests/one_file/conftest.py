"""The operator of the proofs that start from empty servers. A module overrides `user` if it needs other servers."""

import subprocess

import pytest

from tests.support import ROOT
from tests.support.lab.own_servers import USERS_ENVIRONMENT, Deployer, make_hosts


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    make_hosts()
    deployer = Deployer(tmp_path_factory.mktemp("user"))
    deployer.install()
    yield deployer
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
