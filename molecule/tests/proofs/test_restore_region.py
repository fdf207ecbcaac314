"""Point-in-time restores on the lab: of the active region (restore_region.yml, with undo) and of single keys
(restore_key.yml).

The active region is read through every edge, and the standby directly from its nodes.
"""

import json
import time
import uuid
from datetime import UTC, datetime

import pytest

from tests.support.lab.backed_up import back_up, write_and_back_up
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.regions import region_status, runbook
from tests.support.lab.rotations import killed
from tests.support.waiting import wait_on_lab

DATA = "/srv/holdfast/redis"
EAST = ["lab-a1", "lab-b1", "lab-c1"]


def iso_time(timestamp: float) -> str:
    return datetime.fromtimestamp(int(timestamp), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def write(lab, key: str, value: str) -> dict[str, str]:
    """Write the key in both modes, and return the versions by mode."""
    client, versions = lab.client(), {}
    for mode in ("cp", "ap"):
        response = client.post(f"{lab.edges[0][mode]}/write/{key}", data=value, timeout=10)
        assert response.status_code == 200, response.text
        versions[mode] = response.json()["version"]
    return versions


def read(lab, key: str) -> set[str]:
    """Read the key through every edge in both modes, and return the set of values or error codes."""
    client = lab.client()
    values = set()
    for edge in lab.edges:
        for mode in ("cp", "ap"):
            response = client.get(f"{edge[mode]}/read/{key}", timeout=10).json()
            values.add(response.get("value") or response["error"]["code"])
    return values


@pytest.fixture(scope="module")
def restore_point(lab):
    """Write a key twice, and yield the key and a time between the writes.

    Every node has backups from before and after that time.
    """
    write_and_back_up(lab)
    key = f"restored-{uuid.uuid4()}"
    write(lab, key, "first")
    wait_on_lab("every edge has it", lambda: read(lab, key) == {"first"}, 30)
    time.sleep(2)
    between = int(time.time())
    time.sleep(2)
    write(lab, key, "second")
    write(lab, f"{key}-new", "second")
    wait_on_lab("every edge has it", lambda: read(lab, key) == {"second"} and read(lab, f"{key}-new") == {"second"}, 30)
    back_up(lab, EAST)
    yield key, iso_time(between)
    for name in EAST:
        lab.host(name).check_output(f"rm -rf {DATA}/*.before-*")


def region_state(lab) -> dict[str, str]:
    """State that a refused run must not change: data directories, container start times and guards."""
    since = "docker ps --quiet | xargs docker inspect --format '{{.Name}} {{.State.StartedAt}}' | sort"
    hosts = {
        name: lab.host(name).check_output(f"ls -A {DATA} /etc/holdfast/restored 2> /dev/null; {since}") for name in EAST
    }
    status = region_status(lab, "lab-a1")["nodes"]
    guards = {
        n: {k: node.get(k) for k in ("state", "region_epoch", "membership_epoch", "incarnation")}
        for n, node in status.items()
    }
    return hosts | {"guards": json.dumps(guards)}


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"to": "yesterday"}, "-e to='yesterday'"),
        ({"to": "newest"}, "-e to='newest'"),
        ({}, "-e abandon=<run>"),
        ({"undo": "never"}, "no such restore is recorded"),
        ({"to": "2020-01-01T00:00:00Z"}, "is before the first"),
        ({"to": "2090-01-01T00:00:00Z"}, "is in the future"),
        ({"to": "2020-01-01T00:00:00Z", "restore_from": "repository"}, "is before the first"),
    ],
)
def test_invalid_restore_is_refused_before_any_change(lab, restore_point, arguments, message):
    before = region_state(lab)
    done, record = runbook("restore_region", confirm="east", **arguments)
    assert done.returncode != 0 and message in " ".join(done.stdout.split()), done.stdout[-3000:]
    # a wrong argument is refused before a record exists
    assert record.get("verdict", "failed") == "failed" and region_state(lab) == before


def test_plan_shows_the_data_loss_and_a_wrong_confirmation_aborts(lab, restore_point):
    key, to = restore_point
    before = region_status(lab, "lab-a1")["nodes"]
    done, _ = runbook("restore_region", to=to, confirm="west")
    output = " ".join(done.stdout.split())
    assert done.returncode != 0 and "'west' is not 'east'" in output, output[-3000:]
    assert "db_g1 CP: " in output and "db_g3 AP: " in output and "newest write undone" in output
    assert region_status(lab, "lab-a1")["nodes"]["db_g1"]["incarnation"] == before["db_g1"]["incarnation"]
    assert read(lab, key) == {"second"}


def test_check_mode_changes_nothing(lab, restore_point):
    before = region_state(lab)
    done, _ = runbook("restore_region", "--check", to=restore_point[1])
    assert done.returncode == 0, done.stdout[-4000:]
    assert region_state(lab) == before


def test_restore_key_previews_old_values_and_restores_them_as_ordinary_writes(lab, restore_point):
    key, to = restore_point
    done, record = runbook("restore_key", face="cp", key=key, to=to)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    assert '"value": "first"' in done.stdout and '"value": "second"' in done.stdout
    assert read(lab, key) == {"second"}
    done, _ = runbook("restore_key", face="cp", prefix=key, to=to, write="yes", confirm=key)
    assert done.returncode == 0, done.stdout[-4000:]
    client = lab.client()
    assert client.get(f"{lab.edges[1]['cp']}/read/{key}", timeout=10).json()["value"] == "first"
    assert client.get(f"{lab.edges[1]['ap']}/read/{key}", timeout=10).json()["value"] == "second", (
        "the other mode must not change"
    )
    assert read(lab, f"{key}-new") == {"second"}, "keys created later must be kept"
    client.post(f"{lab.edges[0]['cp']}/write/{key}", data="second", timeout=10).raise_for_status()
    done, _ = runbook("restore_key", face="cp", prefix="", to=to)
    assert done.returncode != 0
    done, _ = runbook("restore_key", face="cp", prefix="backed-up-", to=to, max_keys="10")
    assert done.returncode != 0 and "more than 10 cp keys" in " ".join(done.stdout.split()), done.stdout[-3000:]


def test_region_restore_resumes_after_a_kill_and_can_be_undone(lab, restore_point):
    key, to = restore_point
    newest = write(lab, key, "second")
    killed("restore_region", at="Swap the data directories", to=to, confirm="east")
    done, record = runbook("restore_region", to=to, confirm="east")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    wait_until_ready(lab)
    wait_on_lab("every edge has the restored value", lambda: read(lab, key) == {"first"}, 60)
    assert read(lab, f"{key}-new") == {"not_found"}
    later = write(lab, key, "third")
    assert all(later[mode] > newest[mode] for mode in later), "versions must keep increasing"
    plan = record["facts"]["plan"]
    status = region_status(lab, "lab-a1")
    assert all(node["region_epoch"] == plan["adopt"] for node in (status["nodes"] | status["peers"]).values())
    standby = lab.host("lab-dr1")
    for node in ("db_g1", "db_g2", "db_g3"):
        assert standby.check_output(f"docker exec {node} redis-cli --raw hget cp:{key}-new v") == "", (
            "the standby was not restored"
        )
    before = [name for name in lab.host("lab-a1").check_output(f"ls -A {DATA}").split() if ".before-" in name]
    run = plan["run"]
    assert f"db_g1.before-{run}" in before

    done, record = runbook("restore_region", undo=run, confirm="east")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    wait_until_ready(lab)
    wait_on_lab(
        "the undone writes are back", lambda: read(lab, key) == {"second"} and read(lab, f"{key}-new") == {"second"}, 60
    )
    assert all(write(lab, key, "fourth")[mode] > later[mode] for mode in later)


def test_region_is_healthy_after_all_restores(lab, restore_point):
    wait_until_ready(lab)
    wait_on_lab(
        "settled", lambda: {n["state"] for n in region_status(lab, "lab-a1")["nodes"].values()} == {"member"}, 120
    )
    assert {p["link"] for p in region_status(lab, "lab-a1")["peers"].values()} == {"up"}
