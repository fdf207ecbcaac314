"""runbooks/find_slow.yml takes components out of service and returns them.

Real tasks, with fake `holdfast` and `docker`.
"""

import json
import os
import shutil
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.loaded_python import python
from tests.support.programs import write_program
from tests.support.runbook_stage import Run, Stage
from tests.support.stubs import Call, Stub

NODES = {"a1": ["db_g1"], "b1": ["db_g2", "db_g3"], "d1": ["db_g1"]}


def took(ms: float) -> dict[str, float]:
    return {"average": ms, "median": ms, "worst": ms, "tried": 9, "lost": 0}


class Zones:
    """Two active hosts and one standby host."""

    def __init__(self, place: Path) -> None:
        self.stopped: set[tuple[str, str]] = set()
        self.changes: list[str] = []
        self.stage = Stage(place / "stage", PATH=f"{place}:{os.environ['PATH']}")
        Stub(place / "holdfast", {"slow *": self._measure})
        rules = {
            "ps *": "",  # skips the quorum check, which tests/roles/redis_node/test_redis_voters.py covers
            "exec db_g? redis-cli -e ping": "PONG",
        }
        Stub(place / "docker", rules | dict.fromkeys(["compose stop *", "compose start *", "start *"], self._change))
        for host in ("a1", "b1", "d1", "o1"):
            write_program(place / host, f'#!/bin/sh\nHOST={host} exec {python()} "$@"\n')
        for role, files in {
            "slow": ("look", "tell", "plan", "verify"),
            "app": ("drain", "start"),
            "redis_node": ("leave", "majority"),
            "restore": ("start",),
        }.items():
            there = self.stage.place / "roles" / role
            for name in [*(f"tasks/{file}.yml" for file in files), "defaults/main.yml", "vars/main.yml"]:
                (there / name).parent.mkdir(exist_ok=True)
                (there / name).write_text(
                    (ROOT / "roles" / role / name).read_text().replace("/opt/holdfast", str(place))
                )
        shutil.copytree(ROOT / "roles/redis_node/library", self.stage.place / "roles/redis_node/library")
        self.more = {
            "ansible_python_interpreter": f"{place}/{{{{ inventory_hostname }}}}",
            "app_local_nodes": ["db_g1"],
            "redis_node_nodes": [{"name": "db_g1"}],
        }

    def _measure(self, call: Call) -> str:
        host, nodes = call.env["HOST"], ["db_g1", "db_g2", "db_g3"]
        states = dict.fromkeys(NODES[host], "votes")
        states |= {"app_cp_1": "ready", "app_ap_1": "ready", "app_replicate": "runs"}
        measured = {
            "region": "west" if host == "d1" else "east",
            "serves": host != "d1",
            "states": states | {name: "stopped" for name in states if (host, name) in self.stopped},
            "ways": {node: took(0.2) for node in nodes},
            "reads": {node: took(300 if node == "db_g1" else 1) for node in nodes},
        }
        return json.dumps(measured | {"replicas": {}, "edge": {}, "nodes": {}, "host": {}})

    def _change(self, call: Call) -> str:
        host, action = call.env["HOST"], "stop" if "stop" in call.args else "start"
        for name in call.after(action):
            self.changes.append(f"{action} {host} {name}")
            (self.stopped.add if action == "stop" else self.stopped.discard)((host, name))
        return ""

    def run(self, **given: str) -> Run:
        part = given.get("out") or given.get("back") or ""
        left = tuple({"out", "confirm"} - set(given) - ({"confirm"} if part else set()))
        return self.stage.run("find_slow", without=left, **self.more, **({"confirm": part} if part else {}), **given)

    def docker_calls(self) -> list[str]:
        """Return and clear the log of Docker commands."""
        lines, self.changes = self.changes, []
        return lines


@pytest.fixture(scope="module")
def zones(tmp_path_factory: pytest.TempPathFactory) -> Zones:
    return Zones(tmp_path_factory.mktemp("zones"))


def test_without_a_target_the_runbook_only_reports(zones):
    report = zones.run()
    assert report.code == 0 and zones.docker_calls() == [], report.output
    assert "The node a1/db_g1 is slow: a small read takes 300 ms, versus 0.8 ms" in report.output, report.output
    assert (
        "-e out=a1/db_g1 -e '{reason: high latency}'" in report.output
        and "Skipped: west (not the active region)." in report.output
    ), report.output


INSTANCES = ["app_ap_1", "app_cp_1", "app_replicate"]


def test_a_zones_app_instances_stop_before_its_node(zones):
    out = zones.run(out="a1")
    assert out.code == 0 and zones.docker_calls() == [f"stop a1 {name}" for name in [*INSTANCES, "db_g1"]], out.output
    assert "not running" in out.output, "the output must show the status after the zone was stopped"
    zones.stopped.clear()


@pytest.mark.long
def test_components_can_be_taken_out_and_returned_but_required_ones_are_refused(zones):
    assert zones.run(out="a1/db_g1").code == 0 and zones.docker_calls() == ["stop a1 db_g1"]
    assert zones.run(out="a1/app_cp_1").code == 0 and zones.docker_calls() == ["stop a1 app_cp_1"]
    for given, expected in (
        ({"out": "a1/db_g1"}, "-e back=a1/db_g1 to return it. Nothing was changed."),
        ({"out": "b1/db_g2"}, "3 nodes (still voting: b1/db_g3)"),
        ({"out": "b1/app_cp_1"}, "no cp app instance"),
        ({"back": "b1"}, "b1 is not out"),
        ({"out": "a1/db_g7"}, "db_g1, app_ap_1, app_cp_1, or the whole host a1. Nothing was changed."),
    ):
        refused = zones.run(**given)
        assert refused.code == 2 and expected in refused.output and zones.docker_calls() == [], refused.output
    back = zones.run(back="a1")
    assert back.code == 0 and zones.docker_calls() == [f"start a1 {name}" for name in ["db_g1", *INSTANCES]], (
        back.output
    )
    assert not zones.stopped


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"out": "a9"}, "-e out=a1"),
        ({"out": ""}, "-e out="),
        ({"back": "a1/db_g1/x"}, "-e back="),
        ({"out": "a1", "back": "b1"}, "-e back="),
    ],
)
def test_an_invalid_target_is_refused_before_any_change(zones, given, expected):
    refused = zones.run(**given)
    assert (
        refused.code == 2 and expected in refused.output and not refused.called and "is undefined" not in refused.output
    ), refused.output
