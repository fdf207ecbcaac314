"""Runs the disaster runbooks with an additional fault in the surviving region, east. Needs a lab with a witness.

Each dry run must pass, or refuse and suggest an argument or command that makes it pass. Output lines starting with
RESULT say which.
"""

import re
import subprocess
import time
from contextlib import ExitStack, contextmanager

import pytest

from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.regions import region_status, runbook, switch_to
from tests.support.lab.scripts import script_command
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

#: Inject faults on the first host, because run_once tasks run there.
FIRST, OPERATIONS = "lab-a1", "lab-ops1"
INSTANCES = "app_cp_1 app_cp_2 app_ap_1 app_ap_2"
#: Running containers do not see this full disk. The "node" fault stands in for a Redis node whose own disk is full.
FILL = script_command("fill_config_disk.sh")


def containers(host, names):
    return host, f"docker stop --time 1 {names}", f"docker start {names}"


def silent(host):
    """A fault that drops all of the host's inbound packets.

    `docker pause` would leave its nested containers running.
    """
    rules = "table inet silent { chain in { type filter hook prerouting priority -400; iifname eth0 drop; }; }"
    return None, f"docker exec {host} nft -- {rules}", f"docker exec {host} nft delete table inet silent"


def units(host, names):
    return host, f"systemctl stop {names}", f"systemctl start {names}"


#: Name -> (host, or None for the machine that runs the lab; the command that breaks it; the command that repairs it).
FAULTS = {
    "frozen_instance": (FIRST, "docker pause app_cp_1", "docker unpause app_cp_1"),
    "instances": containers(FIRST, INSTANCES),
    "replicator": containers(FIRST, "app_replicate"),
    "edge": containers(FIRST, "edge"),
    "backup_watcher": containers(FIRST, "backup_db_g1"),
    "node": containers(FIRST, "db_g1"),
    "docker": units(FIRST, "docker.socket docker"),
    "disk": (FIRST, FILL, "umount --lazy /etc/holdfast /mnt"),
    "host": silent(FIRST),
    "name_server": units(OPERATIONS, "gdnsd"),
    "monitor": units(OPERATIONS, "prometheus prometheus-alertmanager"),
    "registry": units(OPERATIONS, "docker-registry"),
    "witness": containers(OPERATIONS, "witness"),
    "operations_host": silent(OPERATIONS),
}
#: Faults that take a node down. A runbook may refuse to continue until the operator excludes or restarts that node.
LOSES_A_NODE = ("node", "docker", "disk", "host")
#: Faults that must not stop any runbook, so they are all injected at once.
HARMLESS = "instances replicator edge backup_watcher name_server monitor registry witness"
each_fault = pytest.mark.parametrize("faults", [HARMLESS, "frozen_instance operations_host", *LOSES_A_NODE])


@contextmanager
def broken(lab, faults):
    def run(host, command):
        return (
            lab.host(host).check_output(command)
            if host
            else subprocess.run(command.split(), check=True, capture_output=True)
        )

    with ExitStack() as repairs:
        for host, inject, repair in map(FAULTS.get, faults.split()):
            run(host, inject)
            repairs.callback(run, host, repair)
        yield
    wait_on_lab(
        "all nodes answer", lambda: all(node.get("state") for node in region_status(lab, FIRST)["nodes"].values()), 60
    )


def passed(done):
    """Whether the runbook passed.

    Exit code 4 is allowed, because Ansible returns it when an unreachable host was skipped.
    """
    return done.returncode in (0, 4) and re.search("Verdict: +(dry run )?passed", done.stdout)


def gets_through(lab, faults, name, *options, **arguments):
    started, advice = time.monotonic(), "passes"
    done, _ = runbook(name, *options, **arguments)
    seconds = time.monotonic() - started
    if not passed(done):
        output = " ".join(done.stdout.split())
        assert faults in LOSES_A_NODE and re.search("ended in phase [12]", output), done.stdout[-3000:]
        if without := re.search(r"-e without=([\w,-]+)", output):
            advice, arguments["without"] = without[0], without[1]
        else:
            advice = "docker start db_g1"
            assert advice in output, done.stdout[-3000:]
            # refusing is correct: with one host down, restoring a second node would leave no quorum
            if faults == "host":
                return print(f"RESULT {name}, {faults}: refused in {seconds:.0f} s")
            lab.host(FIRST).check_output(advice)
            wait_on_lab("the node votes", lambda: region_status(lab, FIRST)["nodes"]["db_g1"].get("confirmed"), 60)
        done, _ = runbook(name, *options, **arguments)
    assert passed(done), done.stdout[-3000:]
    return print(f"RESULT {name}, {faults}: {advice} ({seconds:.0f} s)")


@pytest.fixture(scope="module")
def restore_point(lab):
    wait_until_ready(lab)
    lab.client().put(f"{lab.edges[0]['cp']}/v1/kv/second-fault", data="v", timeout=5).raise_for_status()
    point = int(time.time()) + 1
    wait_on_lab("the restore point has passed", lambda: time.time() > point + 1, 5)
    for number, name in enumerate(lab.serving, 1):
        lab.host(name).check_output(f"systemctl start holdfast-backup@db_g{number}")
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(point))


@each_fault
def test_health_and_restores_work_despite_a_second_fault(lab, restore_point, faults):
    with broken(lab, faults):
        report = play("playbooks/health.yml")
        assert report.returncode in (0, 2) and "east is active" in report.stdout, report.stdout
        gets_through(lab, faults, "restore_region", "--check", to=restore_point)
        # read-only, so it needs no --check
        gets_through(lab, faults, "restore_key", to=restore_point, mode="cp", key="second-fault")
        gets_through(lab, faults, "restore_node", "--check", to="newest", host="lab-c1", node="db_g3")


@pytest.fixture(scope="module")
def fenced(lab):
    lab.host(FIRST).check_output(
        f"holdfast region fence --epoch {region_status(lab, FIRST)['epoch'] + 1} --reason test"
    )


@each_fault
def test_open_region_dry_run_passes_despite_a_second_fault(lab, fenced, faults):
    with broken(lab, faults):
        gets_through(lab, faults, "open_region", "--check", to="east")


def test_open_region_succeeds_despite_other_faults(lab, fenced):
    with broken(lab, faults := "frozen_instance replicator edge operations_host"):
        gets_through(lab, faults, "open_region", to="east", confirm="east")
    succeeded(play("playbooks/names.yml"))


@pytest.fixture(scope="module")
def west_is_active(lab):
    if region_status(lab, FIRST)["serving_epoch"]:
        switch_to(lab, "west")


@each_fault
def test_failover_dry_run_passes_despite_a_second_fault(lab, west_is_active, faults):
    with broken(lab, faults):
        gets_through(lab, faults, "dr_failover", "--check", to="east")


def test_failover_succeeds_despite_other_faults(lab, west_is_active):
    with broken(lab, faults := "docker monitor registry witness"):
        # gdnsd misses the failover, so it cannot restart until names.yml has run
        lab.host(OPERATIONS).check_output("systemctl stop gdnsd")
        lab.host("lab-b1").check_output(f"docker stop --time 1 {INSTANCES}")
        gets_through(lab, faults, "dr_failover", to="east", confirm="east", without=FIRST)
    succeeded(play("playbooks/names.yml"))
