"""A node goes back to an old, altered copy of its data under load. Runs on any lab whose active region is east."""

import uuid

import pytest

from tests.support.lab.clients import wait_until_ready
from tests.support.lab.faults import DATA, health
from tests.support.lab.rotations import load
from tests.support.lab.scripts import script_command
from tests.support.lab.watched import MONITORS, query
from tests.support.waiting import wait_on_lab

HOST, STANDBY, NODE = "lab-b1", "lab-dr1", "db_g2"
SNAPSHOT = "/var/tmp/db_g2.snapshot"
TAKE_SNAPSHOT = script_command("snapshot_node.sh", NODE, DATA, SNAPSHOT)
REVERT = script_command("revert_node.sh", NODE, DATA, SNAPSHOT)
ALERT = f'ALERTS{{alertname="NodeDamaged", alertstate="firing", node="{NODE}"}}'


def redis(lab, host_name: str, command: str) -> str:
    """The node's or its replica's reply, or an error message while it is loading."""
    return lab.host(host_name).run(f"docker exec {NODE} redis-cli --raw {command}").stdout.strip()


def is_verified(lab) -> bool:
    """False after the fallback too, which records no time."""
    fields = redis(lab, HOST, "hmget holdfast:guard verified verified_ms").split()
    return len(fields) == 2 and f"run_id:{fields[0]}" in redis(lab, HOST, "info server")


def holds(lab, host_name: str, expected: dict[str, str | None]) -> bool:
    return all(redis(lab, host_name, f"hget cp:{key} v") == (value or "") for key, value in expected.items())


def assert_reads(lab, expected: dict[str, str | None]) -> None:
    client = lab.client()
    for edge in lab.edges:
        for key, value in expected.items():
            response = client.get(f"{edge['cp']}/read/{key}", timeout=10)
            assert (response.status_code, response.json().get("value")) == (200 if value else 404, value), response.text


@pytest.fixture
def host(lab):
    wait_until_ready(lab)
    yield lab.host(HOST)
    lab.host(HOST).check_output(f"rm -rf {SNAPSHOT}; docker start {NODE}")


def test_a_reverted_node_serves_nothing_wrong_raises_its_alert_and_is_repaired_with_its_replica(lab, host):
    client, url = lab.client(), f"{lab.edges[0]['cp']}/write"
    altered, replaced, deleted, unread = keys = [f"disk-{uuid.uuid4()}" for _ in range(4)]
    old = dict.fromkeys(keys, "old") | {altered: "balance=1000"}
    new = {altered: "balance=1000", replaced: "new", deleted: None}
    for key, value in old.items():
        client.post(f"{url}/{key}", data=value, timeout=10).raise_for_status()
    wait_on_lab("the node has the old values", lambda: holds(lab, HOST, old), 30)

    # The node's own zone gets no load, because its AP clients do lose the writes that only this disk had.
    with load(lab, without=lab.hosts[HOST]["zone"]):
        host.check_output(TAKE_SNAPSHOT)
        wait_on_lab("the intact node is verified", lambda: is_verified(lab), 120)
        assert f"NodeDamaged {NODE}" not in health(lab, HOST)
        for key in (replaced, unread):
            client.post(f"{url}/{key}", data="new", timeout=10).raise_for_status()
        client.delete(f"{url}/{deleted}", timeout=10).raise_for_status()

        host.check_output(REVERT)
        wait_on_lab("the reverted node is verified", lambda: assert_reads(lab, new) or is_verified(lab), 120)
        assert holds(lab, HOST, new | {unread: "new"})

        wait_on_lab("the alert fires", lambda: query(lab, MONITORS[0], ALERT), 180)
        host.check_output(health(lab, HOST)[f"NodeDamaged {NODE}"]["next"])
        assert_reads(lab, new)

    wait_on_lab("the replica has the right data", lambda: holds(lab, STANDBY, new | {unread: "new"}), 120)
    wait_on_lab("the alert ends", lambda: not query(lab, MONITORS[0], ALERT), 180)
