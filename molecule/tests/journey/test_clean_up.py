"""Runs only if all parts have passed, so that a failed journey can be examined and resumed."""

import shutil
import subprocess

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT
from tests.support.lab.journey import PLACE, recall


def test_the_servers_are_removed():
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    for place in (recall("server").place, PLACE):
        shutil.rmtree(place)
