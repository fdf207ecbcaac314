"""holdfast-updates exports how long image updates and reboots have been pending. `docker` is a stub."""

import os
import sys
from types import SimpleNamespace

import pytest

from tests.support import ROOT
from tests.support.role_modules import load_file
from tests.support.stubs import Reply, Stub

DAY, START = 86400, 1_800_000_000
APP, NEW_APP = (f"192.0.2.15:5000/holdfast/app@sha256:{digest}" for digest in ("aa", "bb"))
IMAGE = 'holdfast_image_updates_pending_since_timestamp_seconds{image="app"}'
PENDING, CLEAN, NO_MIRROR = "deb\tbash\t5\tamd64\npending\tlibssl3t64\t3.5.0\t3.5.1", "", Reply(code=100)


@pytest.fixture
def check(tmp_path, monkeypatch):
    """A function that runs holdfast-updates on a given day, and returns the exported timestamps as day numbers."""
    monkeypatch.setitem(sys.modules, "upkeep_reboot", load_file("roles/upkeep/module_utils/upkeep_reboot.py"))
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    program = load_file("roles/upkeep/files/holdfast-updates")
    places = {"ROOT": tmp_path, "STATE": tmp_path / "state.json", "METRICS": tmp_path / "updates.prom"}
    for name, value in (places | {"INSPECT": ROOT / "roles/images/files/inspect.sh"}).items():
        monkeypatch.setattr(program, name, value)

    def run(day, inspection=CLEAN, listing=f"{APP} {APP} postgres:17", upkeep_done=False):
        Stub(tmp_path / "docker", {"ps --all *": listing, "run */holdfast/app@*": inspection})
        monkeypatch.setattr(program, "time", SimpleNamespace(time=lambda: START + day * DAY))
        program.main(upkeep_done)
        series = [line.split() for line in program.METRICS.read_text().splitlines() if not line.startswith("#")]
        return {name: (int(value) - START) / DAY for name, value in series}

    return run


def test_an_update_is_pending_from_its_first_sighting_until_the_image_is_replaced(check):
    assert IMAGE not in check(0)
    assert IMAGE not in check(0.5, PENDING), "an image must be checked at most once a day"
    assert check(1, PENDING)[IMAGE] == check(2, NO_MIRROR)[IMAGE] == check(3, listing=Reply(code=1))[IMAGE] == 1
    assert check(4, PENDING, f"{NEW_APP} {APP}")[IMAGE] == 1
    assert IMAGE not in check(6, CLEAN, NEW_APP)


def test_an_image_that_cannot_be_checked_counts_as_outdated_until_a_check_succeeds(check):
    assert check(0, NO_MIRROR)[IMAGE] == check(9, NO_MIRROR)[IMAGE] == 0
    assert IMAGE not in check(9.05)


def test_reboots_and_upkeep_are_recorded(check, tmp_path):
    started = {"holdfast_upkeep_expected_since_timestamp_seconds": 0}
    assert check(0) == started
    (tmp_path / "run").mkdir()
    (tmp_path / "run/reboot-required").touch()
    assert check(1) == check(2) == started | {"holdfast_reboot_pending_since_timestamp_seconds": 1}
    (tmp_path / "run/reboot-required").unlink()
    assert check(3, upkeep_done=True) == check(4) == started | {"holdfast_upkeep_last_success_timestamp_seconds": 3}
