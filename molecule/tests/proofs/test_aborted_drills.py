"""Region drills that go wrong, beside an application that uses the Python client, and a pager.

Each test prints what the application saw, what was left behind and which alerts paged.
tests/runbooks/test_region_drill.py covers every combination of fault and ending without a lab.
"""

import contextlib
import json
import os
import signal
import subprocess
import time

import pytest
from holdfast_ops.runbook import guardian

from tests.support import ROOT
from tests.support.lab.applications import Application, holdfast_client, lab_dns
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client, wait_until_ready
from tests.support.lab.measured import hosts_first
from tests.support.lab.pager import pager
from tests.support.lab.regions import EVIDENCE, assert_passed, region_status, runbook
from tests.support.lab.watched import MONITORS, alerts
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

__all__ = ["pager"]  # a fixture

EAST, WEST = ("lab-a1", "lab-b1", "lab-c1"), "lab-dr1"
#: These tests need no fine RTO. At higher rates, a region that keeps serving behind a cut link leaves two slow cores no
#: time to fence it.
DRILL = {"drill": True, "drill_writes_per_second": 5, "drill_reads_per_second": 2}
OUTAGE_ALERTS = {"RegionUnseen", "ServiceDown", "NoRegionServes"}
FIVE_MINUTES = 300


def on(host, command):
    """Run a command without SSH, whose shared connection would not survive a power cut."""
    return subprocess.run(["docker", "exec", host, "sh", "-c", command], capture_output=True, text=True)


def is_isolated(host):
    return on(host, "nft get element inet holdfast_isolation isolated '{ ipv4 }'").returncode == 0


class Scene:
    def __init__(self, lab, pager, application, log):
        self.lab, self.pager, self.application, self.log = lab, pager, application, log
        self.since, self.process = time.time(), None
        pager.received.clear()

    def start(self, fault, **more):
        self.earlier = set(EVIDENCE.glob("*-dr_failover"))
        given = json.dumps({"to": "west", "reason": "an aborted drill", "fault": fault} | DRILL | more)
        command = ["env", "--default-signal=HUP", ROOT / "bin/holdfast-deploy", "run", "dr_failover", "-e", given]
        with self.log.open("w") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.process = subprocess.Popen(command, cwd=ROOT, env=USERS_ENVIRONMENT, start_new_session=True, **streams)

    @property
    def directory(self):
        return max(set(EVIDENCE.glob("*-dr_failover")) - self.earlier, default=None)

    def reaches(self, condition):
        """Wait until the run's record meets the condition."""

        def met():
            assert self.process.poll() is None, self.log.read_text()
            file = self.directory and self.directory / "record.json"
            return file and file.exists() and condition(json.loads(file.read_text()))

        wait_on_lab("the drill reaches that step", met, FIVE_MINUTES)

    def is_broken(self):
        self.reaches(lambda record: record["phases"][-1]["number"] > 1)

    def is_fenced(self):
        self.reaches(lambda record: all(f"fence by {host}" in record["facts"] for host in EAST))

    def ends(self, code):
        assert self.process.wait(900) == code and "INCOMPLETE" not in self.log.read_text(), self.log.read_text()
        print(self.log.read_text())

    def lose_control_machine(self):
        """The process that renews the silences survives this, and must notice by itself."""
        os.kill(int((self.directory / guardian.PID_FILE).read_text()), signal.SIGKILL)
        os.killpg(self.process.pid, signal.SIGKILL)
        os.kill(int((self.directory / "probe.pid").read_text()), signal.SIGKILL)
        self.process.wait()

    def pages(self):
        return {
            alert["labels"]["alertname"]
            for *route, alert in list(self.pager.received)
            if route == ["critical", "firing"]
        }

    def left_behind(self, active=EAST[0]):
        address = self.lab.hosts[active]["address"]
        found = {
            "isolation": any(map(is_isolated, (*EAST, WEST))),
            "lock": on(WEST, "test -e /etc/holdfast/runbook.lock").returncode == 0,
            "silence": any(
                succeeded(on(monitor, "amtool silence query --quiet")).stdout.strip() for monitor in MONITORS
            ),
            "keys": any(
                list(kv_client(self.lab, f"https://{address}:{port}").list("__drill:")) for port in (5001, 5002)
            ),
        }
        return {what for what, left in found.items() if left}

    def east_serves(self, left=frozenset()):
        """Assert that the application is served again, has lost nothing, and that only `left` remains of the drill."""
        now = time.time()
        wait_on_lab("the application is served", lambda: self.application.acknowledged(now), 60)
        wait_until_ready(self.lab)
        lost, found = (
            self.application.missing(self.lab, self.lab.hosts[EAST[0]]["address"], self.since),
            self.left_behind(),
        )
        seen = (
            f"longest gap {self.application.downtime(self.since):.1f} s, "
            f"{len(self.application.errors(self.since))} errors"
        )
        print(f"RESULT {seen}, {len(lost)} writes lost; left behind: {sorted(found)}; paged: {sorted(self.pages())}")
        assert (lost, found) == ([], left)


@pytest.fixture
def scene(lab, pager, tmp_path):
    wait_until_ready(lab)
    wait_on_lab(
        "west replicates",
        lambda: all(node.get("link") == "up" for node in region_status(lab, WEST)["nodes"].values()),
        120,
    )
    wait_on_lab("no outage alert", lambda: not OUTAGE_ALERTS & set(alerts(lab, MONITORS[0]).split()), FIVE_MINUTES)
    application = Application(lab, holdfast_client, "cp")
    with lab_dns(lab), hosts_first():
        application.start()
        yield Scene(lab, pager, application, tmp_path / "drill.log")
        application.stopping.set()
        application.join()


@contextlib.contextmanager
def meanwhile(host, command, undo):
    succeeded(on(host, command))
    try:
        yield
    finally:
        succeeded(on(host, undo))


def arm():
    wait_on_lab("automatic failover is armed", lambda: on(EAST[0], "holdfast region auto on").returncode == 0, 90)


@pytest.mark.parametrize(
    ("fault", "command", "undo"),
    [
        ("power", "docker stop edge", "docker start edge"),
        ("link", "docker kill --signal STOP db_g2", "docker kill --signal CONT db_g2 && docker restart db_g2"),
    ],
    ids=["no edge", "a hung replica"],
)
def test_an_unfit_standby_costs_no_request(scene, fault, command, undo):
    with meanwhile(WEST, command, undo):
        scene.start(fault)
        scene.ends(2)
    scene.east_serves()
    assert not scene.application.errors(scene.since) and not (scene.directory / "probe.jsonl").exists()


def test_a_failure_after_the_power_off_powers_the_region_on(scene):
    scene.start("power")
    scene.reaches(lambda _: (scene.directory / "probe.jsonl").exists())
    with meanwhile(WEST, "docker stop db_g2", "docker start db_g2"):
        scene.ends(2)
    scene.east_serves()
    assert not scene.pages() & OUTAGE_ALERTS


def test_an_isolation_that_has_ended_aborts_the_drill_after_fencing(scene):
    scene.start("partition", accept_unfenced="east")
    scene.is_fenced()
    succeeded(on(EAST[2], "nft flush set inet holdfast_isolation isolated"))
    scene.ends(2)
    assert "persistent" in json.loads((scene.directory / "record.json").read_text())["failed_task"]
    scene.east_serves()
    assert not scene.pages() & OUTAGE_ALERTS


def test_ctrl_c_after_fencing_reopens_the_region_and_leaves_it_armed(scene):
    arm()
    scene.start("partition")
    scene.is_fenced()
    os.killpg(scene.process.pid, signal.SIGINT)
    wait_on_lab("the rollback", (scene.directory / "put_back.log").exists, 60)
    os.killpg(scene.process.pid, signal.SIGINT)
    scene.ends(99)
    scene.east_serves()
    assert not scene.pages() & OUTAGE_ALERTS
    wait_on_lab("still armed", lambda: json.loads(on(WEST, "holdfast region auto").stdout)["state"] == "armed", 60)


def test_a_closed_terminal_ends_a_fault_that_the_agents_have_not_claimed(scene):
    arm()
    scene.start("partition", by="agents")
    scene.reaches(lambda _: (scene.directory / "probe.jsonl").exists())
    with meanwhile(WEST, "docker pause failover", "docker unpause failover"):
        scene.is_broken()
        os.killpg(scene.process.pid, signal.SIGHUP)
        scene.ends(-signal.SIGHUP)
    scene.east_serves()
    assert not scene.pages() & OUTAGE_ALERTS


def test_a_partition_ends_by_itself_if_the_control_machine_dies_before_fencing(scene):
    succeeded(on(EAST[0], "holdfast region auto off"))
    scene.start("partition")
    scene.is_broken()
    scene.lose_control_machine()
    killed = time.time()
    wait_on_lab("the application is served", lambda: scene.application.acknowledged(killed + 5), FIVE_MINUTES)
    scene.east_serves(left={"lock", "keys"})


def test_somebody_is_paged_if_the_control_machine_dies_after_fencing(scene):
    """The on-call engineer then completes the failover, and a link drill from west to east follows."""
    scene.start("link")
    scene.is_fenced()
    scene.lose_control_machine()
    killed = time.time()
    wait_on_lab("a page", lambda: scene.pages() & OUTAGE_ALERTS, FIVE_MINUTES)
    print(f"RESULT paged after {time.time() - killed:.0f} s")
    wait_on_lab("the link is back", lambda: not any(map(is_isolated, EAST)), killed + FIVE_MINUTES - time.time())
    assert not scene.application.acknowledged(killed + 5), "a timer must not lift the fence"
    succeeded(runbook("dr_failover", to="west", confirm="west", accept_data_loss="10m")[0])
    succeeded(runbook("dr_follow", to="east", confirm="east", replay="safe")[0])
    assert not scene.left_behind(WEST)

    wait_on_lab(
        "no outage alert", lambda: not OUTAGE_ALERTS & set(alerts(scene.lab, MONITORS[0]).split()), FIVE_MINUTES
    )
    print(f"RESULT paged: {sorted(scene.pages())}")
    scene.pager.received.clear()
    assert_passed(*runbook("dr_failover", to="east", fault="link", **DRILL))
    succeeded(runbook("dr_follow", to="west", confirm="west", replay="safe")[0])
    scene.east_serves()
    assert not scene.pages() & OUTAGE_ALERTS
