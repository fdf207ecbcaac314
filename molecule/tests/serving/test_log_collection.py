"""A host's audit log reaches its monitor, even after a collector outage."""

import json
import socket
import uuid

import pytest

from tests.support.lab.clients import serving_zone
from tests.support.waiting import wait_on_lab

SETTINGS = "/etc/holdfast/logs/send/settings.json"


@pytest.fixture
def name(lab) -> str:
    return lab.serving[0]


def collector(lab, name: str) -> str:
    return json.loads(lab.host(name).file(SETTINGS).content_string)["collector"]["name"]


def collected(lab, name: str, word: str) -> list[dict]:
    """The host's audit entries on its monitor that contain `word`.

    The search cannot match its own sudo entry, because that goes into the monitor's log and not the host's.
    """
    found = lab.host(collector(lab, name)).run("cat /var/log/holdfast/hosts/%s/*.jsonl | grep -F -- %s", name, word)
    return [json.loads(line) for line in found.stdout.splitlines()]


def test_entries_written_during_a_collector_outage_arrive_afterwards(lab, name):
    place, monitor = lab.hosts[name], lab.host(collector(lab, name))
    monitor.check_output("systemctl stop holdfast-logs-collect")
    try:
        url = f"https://{place['address']}:5001/write/collected-{uuid.uuid4()}"
        # After an earlier test's fault, the edge may still hand requests over, and another host would log the write.
        written = lab.client().post(url, data="value", headers={"X-Holdfast-Handover": "no"}, timeout=5)
        assert serving_zone(written) == place["zone"]
        version = written.json()["version"]
        wait_on_lab(
            "the audit entry",
            lambda: [version] if version in lab.host(name).file("/var/log/holdfast/audit.jsonl").content_string else [],
            10,
        )
        assert not collected(lab, name, version), "precondition: nothing may be collected while the collector is down"
    finally:
        monitor.check_output("systemctl start holdfast-logs-collect")
    # Delivery is at least once, so there may be duplicates.
    entry, *_ = wait_on_lab("the audit entry", lambda: collected(lab, name, version), 10)
    assert (entry["event"], entry["outcome"], entry["host"]) == ("CP_COMMIT", "success", name)


def test_the_firewall_opens_the_collector_to_its_hosts_only(lab, name):
    """The control machine is blocked too, although it is in the admin network."""
    with pytest.raises(TimeoutError):
        socket.create_connection((lab.hosts[collector(lab, name)]["address"], 6514), timeout=2)
