"""Repair runbooks on the lab: inconsistent data, slow components, no active region, and permanently lost hosts and
nodes.
"""

import json
import subprocess
import uuid

import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, play, wait_until_ready
from tests.support.lab.faults import health
from tests.support.lab.regions import region_status, runbook, start_hosts
from tests.support.lab.rotations import load
from tests.support.lab.scripts import script_command
from tests.support.waiting import wait_on_lab

EAST = {"lab-a1": "db_g1", "lab-b1": "db_g2", "lab-c1": "db_g3"}


def redis(lab, host_name: str, command: str) -> str:
    return lab.host(host_name).check_output(f"docker exec {EAST[host_name]} redis-cli --raw {command}")


def docker(*arguments: str) -> None:
    subprocess.run(["docker", *arguments], check=True, capture_output=True)


def has_booted(host_name: str) -> bool:
    check = "systemctl is-active ssh && docker exec app_cp_1 true"
    return subprocess.run(["docker", "exec", host_name, "sh", "-c", check], capture_output=True).returncode == 0


def passed(name: str, **variables: object) -> str:
    done, record = runbook(name, **variables)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    return " ".join(done.stdout.split())


def roles(lab) -> list[str]:
    """The replication roles of the standby's nodes, as the active region sees them."""
    return sorted({node.get("role", "away") for node in region_status(lab, "lab-a1")["peers"].values()})


def test_heal_data_repairs_inconsistent_keys(lab):
    """One node has a different value under the same version, and another lacks an acknowledged key."""
    wait_until_ready(lab)
    key, client = f"differs-{uuid.uuid4()}", lab.client()
    for mode in ("cp", "ap"):
        client.post(f"{lab.edges[0][mode]}/write/{key}", data="right", timeout=5).raise_for_status()
    wait_on_lab(
        "each node has both", lambda: all(redis(lab, name, f"exists cp:{key} ap:{key}") == "2" for name in EAST), 30
    )
    redis(lab, "lab-b1", f"hset ap:{key} v wrong")
    redis(lab, "lab-c1", f"del cp:{key}")
    compare = lab.host("lab-a1")
    wait_on_lab(
        "the differences no longer count as replication lag",
        lambda: json.loads(compare.run("holdfast compare --json").stdout)["differ"] == 2,
        60,
    )
    with load(lab):
        output = passed("heal_data", confirm="east")
    assert "2 keys of" in output and "differ on" in output, output[-4000:]
    assert redis(lab, "lab-c1", f"hget cp:{key} v") == "right"
    assert len({redis(lab, name, f"hget ap:{key} v") for name in EAST}) == 1
    output = passed("heal_data")
    assert "are identical on the 3 nodes of east" in output, output[-4000:]


#: Drops half the packets from one host.
SLOW_LINK = """nft -f - << 'END'
table inet slow { chain in { type filter hook prerouting priority -400; ip saddr %s numgen random mod 2 == 0 drop; }; }
END"""


@pytest.mark.parametrize("part", ["disk", "link"])
def test_find_slow_distinguishes_a_slow_disk_from_a_slow_link(lab, part):
    wait_until_ready(lab)
    host = lab.host("lab-b1")
    slow, undo, found = {
        "disk": (
            script_command("slow_disk.sh", 5),
            script_command("slow_disk.sh", 0),
            "The disk of lab-b1/db_g2 is slow",
        ),
        "link": (
            SLOW_LINK % lab.hosts["lab-c1"]["address"],
            "nft delete table inet slow",
            "The network lab-b1 - lab-c1 is slow",
        ),
    }[part]
    host.check_output(slow)
    try:
        output = passed("find_slow")
    finally:
        host.check_output(undo)
    assert found in output, output[-6000:]
    wait_on_lab("it is no longer reported", lambda: found not in passed("find_slow"), 120)


def test_slow_node_is_identified_stopped_and_restarted(lab):
    wait_until_ready(lab)
    assert "Nothing is slow now" in passed("find_slow")
    host, part = lab.host("lab-b1"), "lab-b1/db_g2"
    host.check_output("docker update --cpus 0.01 db_g2")  # on a fast CPU, twice that almost keeps up with the probe
    try:
        output = passed("find_slow")
        assert f"The node {part} is slow" in output and f"-e out={part}" in output, output[-6000:]
        assert " requests, p50 " in output, "the app instances must be measured while the probe is running"
    finally:
        host.check_output("docker update --cpus 1 db_g2")
    with load(lab, restarts=1):
        passed("find_slow", out=part, confirm=part)
        assert host.run("docker inspect --format '{{.State.Running}}' db_g2").stdout.strip() == "false"
        done, _ = runbook("find_slow", out="lab-a1/db_g1", confirm="lab-a1/db_g1")
        assert done.returncode != 0 and "no quorum" in " ".join(done.stdout.split()), done.stdout[-3000:]
        passed("find_slow", back=part, confirm=part)
    assert region_status(lab, "lab-a1")["nodes"]["db_g2"]["state"] == "member"


def test_zone_is_stopped_and_restarted_without_a_failed_request(lab):
    with load(lab):
        passed("find_slow", out="lab-c1", confirm="lab-c1")
        passed("find_slow", back="lab-c1", confirm="lab-c1")
    wait_until_ready(lab)


def test_open_region_restores_service_after_a_total_power_loss(lab):
    wait_until_ready(lab)
    key = f"power-{uuid.uuid4()}"
    lab.client().post(f"{lab.edges[0]['cp']}/write/{key}", data="there", timeout=5).raise_for_status()
    docker("kill", *EAST, "lab-dr1")
    docker("start", *EAST)
    wait_on_lab("east's hosts have booted", lambda: all(map(has_booted, EAST)), 180)
    wait_on_lab("health says so", lambda: "NoRegionServes" in health(lab, "lab-a1"), 120)
    assert "runbooks/open_region.yml" in health(lab, "lab-a1")["NoRegionServes"]["next"]
    done, _ = runbook("open_region", to="east", confirm="east")
    assert done.returncode != 0 and "-e accept_unfenced=west" in " ".join(done.stdout.split()), done.stdout[-3000:]
    passed("open_region", to="east", confirm="east", accept_unfenced="west")
    wait_until_ready(lab)
    assert lab.client("read").get(f"{lab.edges[1]['cp']}/read/{key}", timeout=5).json()["value"] == "there"
    start_hosts(lab)
    wait_on_lab("west follows again", lambda: roles(lab) == ["replica"], 180)


def test_site_alone_restores_a_host_that_was_replaced_by_an_empty_one(lab):
    wait_until_ready(lab)
    key = f"replaced-{uuid.uuid4()}"
    lab.client().post(f"{lab.edges[0]['cp']}/write/{key}", data="there", timeout=5).raise_for_status()
    docker("rm", "--force", "--volumes", "lab-b1")
    subprocess.run([ROOT / "bin/lab", "create"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    done = play("playbooks/site.yml")
    assert done.returncode == 0, done.stdout[-4000:]
    wait_until_ready(lab)
    assert region_status(lab, "lab-a1")["nodes"]["db_g2"]["state"] == "member"
    assert redis(lab, "lab-b1", f"hget cp:{key} v") == "there"


@pytest.fixture
def node_left_out(lab):
    """Fail over to west without its node db_g2, then restart that node with its old data."""
    wait_until_ready(lab)
    lab.host("lab-dr1").check_output("docker stop db_g2")
    passed("dr_failover", to="west", confirm="west", without=["db_g2"])
    lab.host("lab-dr1").check_output("docker start db_g2")


def test_node_left_out_of_a_failover_is_refilled_from_the_others(lab, node_left_out):
    passed("restore_node", host="lab-dr1", node="db_g2", to="nothing", confirm="db_g2")
    assert region_status(lab, "lab-dr1")["nodes"]["db_g2"]["state"] == "member"
    passed("dr_failback", to="east", confirm="east")
    wait_until_ready(lab)
    assert roles(lab) == ["replica"]
