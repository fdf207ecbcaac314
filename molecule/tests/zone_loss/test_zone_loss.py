"""The loss of one zone's host: its effect on the other zones' clients and on the operator's commands."""

import re
import subprocess
import time
import uuid

import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, Client, play, wait_until_ready
from tests.support.lab.machine_speed import time_limit
from tests.support.lab.verified import wait_until_verified
from tests.support.waiting import last_answer

OUTAGE_SECONDS = 6
#: Each client must complete more requests than this while the zone is down.
MIN_REQUESTS = 24


def docker(*arguments: str) -> None:
    subprocess.run(["docker", *arguments], check=True, capture_output=True)


@pytest.fixture
def repaired(lab):
    """After the test, restart any stopped host and wait until all zones are ready."""
    yield
    subprocess.run([ROOT / "bin" / "lab", "create"], check=True, capture_output=True)
    wait_until_ready(lab)


@pytest.mark.parametrize("number", [0, *(pytest.param(number, marks=pytest.mark.long) for number in (1, 2))])
def test_losing_any_one_zone_fails_no_request_in_the_others(lab, number, repaired):
    wait_until_ready(lab)
    wait_until_verified(lab)  # the previous case has just restarted a node
    lost = lab.serving[number]
    zone = lab.hosts[lost]["zone"]
    clients = [Client(lab, edge, mode) for edge in lab.edges if edge["zone"] != zone for mode in ("cp", "ap")]
    for client in clients:
        client.start()
    last_answer(30, lambda: [client.done > 5 for client in clients], all, pause=0.5)
    before = [client.done for client in clients]
    docker("kill", lost)
    time.sleep(OUTAGE_SECONDS)
    # Allow a busy machine more time to reach MIN_REQUESTS.
    last_answer(
        60,
        lambda: [client.done - count > MIN_REQUESTS for client, count in zip(clients, before, strict=True)],
        all,
        pause=0.5,
    )
    for client in clients:
        client.stopping.set()
        client.join(timeout=30)
    for client, count in zip(clients, before, strict=True):
        assert count > 5 and client.done - count > MIN_REQUESTS, "the client completed too few requests"
        assert not client.failed, client.failed[:3]
        assert client.slowest < 3.0


@pytest.mark.long
def test_playbook_names_the_host_that_is_down_and_finishes_the_others(lab, repaired):
    down, *others = lab.serving
    docker("kill", down)
    done = play("playbooks/site.yml")
    assert done.returncode == 4, done.stdout[-3000:]
    recap = {
        m[1]: m
        for m in re.finditer(
            r"^(\S+)\s+: ok=(\d+)\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)", done.stdout, re.M
        )
    }
    assert recap[down][4] == "1"
    for name in [*others, "lab-dr1", "lab-ops1"]:
        assert (recap[name][3], recap[name][4], recap[name][5]) == ("0", "0", "0"), recap[name][0]
    assert int(recap[others[0]][2]) > 50, "the playbook must finish on the remaining hosts"


@pytest.mark.long
def test_lab_command_recreates_a_lost_host_and_repairs_its_node(lab):
    """The host is destroyed with its disk.

    Its new, empty node may vote only after it has copied the data from the other nodes.
    """
    lost, key, value = lab.serving[-1], f"lost-{uuid.uuid4()}", str(uuid.uuid4())
    assert lab.client().post(f"{lab.edges[0]['cp']}/write/{key}", data=value, timeout=5).status_code == 200
    docker("rm", "--force", "--volumes", lost)
    started = time.monotonic()
    done = subprocess.run([ROOT / "bin" / "lab"], cwd=ROOT, env=USERS_ENVIRONMENT, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout[-3000:]
    assert "18 reads ok" in done.stdout
    # Check the node directly first, because a client's read would copy the key to it through read repair.
    assert lab.host(lost).check_output(f"docker exec db_g3 redis-cli --raw hget cp:{key} v") == value
    shown = subprocess.run(
        [ROOT / "bin" / "lab", "status"], env=USERS_ENVIRONMENT, capture_output=True, text=True
    ).stdout
    assert re.search(rf"^{lost} .* member$", shown, re.M), shown
    edge = next(edge for edge in lab.edges if edge["zone"] == lab.hosts[lost]["zone"])
    assert lab.client("read").get(f"{edge['cp']}/read/{key}", timeout=5).json()["value"] == value
    seconds = time.monotonic() - started
    print(f"bin/lab with one host to recreate: {seconds:.0f} s")
    assert seconds < time_limit(240)
