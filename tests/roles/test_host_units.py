"""The action host_units runs systemd_service only for the units that differ."""

import os

import pytest

from tests.support.plays import run_play
from tests.support.programs import succeeded
from tests.support.stubs import Reply, Stub

RUNNING = {"state": "started", "enabled": True}


@pytest.fixture
def systemctl(tmp_path):
    units = {"good": ("active", "enabled"), "down": ("failed", "enabled"), "manual": ("active", "disabled")}

    def show(call):
        named = [units[name] for name in call.args if name in units]
        return "\n\n".join(f"LoadState=loaded\nActiveState={active}\nUnitFileState={file}" for active, file in named)

    def is_enabled(call):
        state = units[call.args[1]][1]
        return Reply(state, code=int(state != "enabled"))

    changes = dict.fromkeys(["start *", "restart *", "enable *", "daemon-reload"], "")
    return Stub(tmp_path / "systemctl", {"show *": show, "is-enabled *": is_enabled} | changes)


def run(place, arguments, *options):
    play = {"roles": ["_common"], "tasks": [{"host_units": arguments}]}
    return run_play(place, play, *options, PATH=f"{place}:{os.environ['PATH']}")


def changes(systemctl):
    return [line for line in systemctl.called() if not line.startswith(("show", "is-enabled"))]


def test_units_that_are_as_wanted_cost_one_call(tmp_path, systemctl):
    done = succeeded(run(tmp_path, {"name": ["good", "manual"], "state": "started"}))
    assert "changed=0" in done.stdout
    assert len(systemctl.calls) == 1


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (RUNNING | {"name": ["down", "good", "manual"]}, ["start down", "enable manual"]),
        (RUNNING | {"name": "good", "state": "restarted"}, ["restart good"]),
        (RUNNING | {"name": ["good", "down"], "daemon_reload": True}, ["daemon-reload", "start down"]),
    ],
    ids=["differences", "restart", "reload"],
)
def test_only_differences_are_applied(tmp_path, systemctl, arguments, expected):
    assert "changed=1" in succeeded(run(tmp_path, arguments)).stdout
    assert changes(systemctl) == expected


def test_check_mode_reports_a_difference_and_leaves_it(tmp_path, systemctl):
    assert "changed=1" in succeeded(run(tmp_path, RUNNING | {"name": ["down", "good"]}, "--check")).stdout
    assert changes(systemctl) == []


def test_a_unit_that_does_not_start_fails_the_task(tmp_path, systemctl):
    systemctl.add({"start down": Reply(stderr="see journalctl", code=1)})
    done = run(tmp_path, RUNNING | {"name": ["down", "manual"]})
    assert done.returncode == 2
    assert "see journalctl" in done.stdout
