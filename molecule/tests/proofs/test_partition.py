"""A partitioned region is fenced over SSH and serves no clients.

Failback then works, even after a name server rejects the DNS change.
"""

import json
import re
from datetime import datetime
from itertools import pairwise

import pytest

from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.regions import EVIDENCE, health, measured_drill, region_status, runbook, switch_to, west
from tests.support.programs import succeeded

STATE = "/etc/holdfast/dns_failover/state.json"
EAST = {"lab-a1": "db_g1", "lab-b1": "db_g2", "lab-c1": "db_g3"}
NAME_SERVERS = ("lab-ops1", "lab-dr1")
REFUSED = "someone has changed DNS since"


@pytest.fixture(scope="module")
def cut_off(lab):
    """Partition east from everything but SSH from the admin network, and fail over to west."""
    wait_until_ready(lab)
    lab.client().post(f"{lab.edges[0]['cp']}/write/parted", data="before", timeout=5).raise_for_status()
    return measured_drill(
        lambda: runbook("dr_failover", to="west", drill=True, fault="partition"), lambda: switch_to(lab, "east")
    )


def test_west_takes_over_from_a_region_that_is_cut_off(lab, cut_off):
    _, record = cut_off
    assert record["fault"]["kind"] == "partition"
    assert "accept_unfenced" not in record["arguments"], "the failover must not need accept_unfenced"
    fences = {name: record["facts"][f"fence by {name}"]["fenced"] for name in EAST}
    assert fences == {name: [node] for name, node in EAST.items()}, "each host must fence only its own node"
    assert 0 < record["rto_seconds"] < 120 and record["loss_window_seconds"] < 5
    assert lab.client("read").get(f"{west(lab, 'cp')}/read/parted", timeout=5).json()["value"] == "before"


def test_the_recorded_time_of_the_fault_is_when_writes_stopped(cut_off):
    _, record = cut_off
    log = map(json.loads, max(EVIDENCE.glob("*-dr_failover/probe.jsonl")).read_text().splitlines())
    acknowledged = sorted(
        datetime.fromisoformat(one["end"]) for one in log if (one.get("op"), one.get("outcome")) == ("write", "ok")
    )
    stopped, _ = max(pairwise(acknowledged), key=lambda gap: gap[1] - gap[0])
    assert -1 < (stopped - datetime.fromisoformat(record["fault"]["at"])).total_seconds() < 5


def test_partitioned_region_is_fenced_and_its_edges_are_stopped(lab, cut_off):
    for name, node in EAST.items():
        host = lab.host(name)  # SSH still works
        assert host.check_output(f"docker exec {node} redis-cli --raw hget holdfast:guard state") == "fenced"
        assert "edge" not in host.check_output("docker ps --format '{{.Names}}'")
        host.check_output("nft list table inet holdfast_isolation")
    with pytest.raises(OSError, match=r"timed out|Timeout"):
        lab.client().get(f"https://{lab.hosts['lab-a1']['address']}:5001/health", timeout=3)


@pytest.fixture(scope="module")
def refused(lab, cut_off):
    """Attempt a failback while one name server stores a higher epoch.

    Returns (process, record, that server's previous state).
    """
    server = lab.host("lab-ops1")
    state = json.loads(server.check_output(f"cat {STATE}"))
    server.check_output(f"""echo '{json.dumps({"region": "west", "epoch": 1000})}' > {STATE}""")
    return *runbook("dr_failback", to="east", confirm="east", replay="none"), state


def test_a_name_server_with_a_higher_epoch_stops_the_failback_in_preflight(lab, refused):
    done, record, state = refused
    output = " ".join(done.stdout.split())
    assert done.returncode != 0 and REFUSED in output, done.stdout[-4000:]
    assert record["verdict"] == "failed" and record["phases"][-1]["title"] == "Preflight"
    for name in NAME_SERVERS:
        assert f"{lab.hosts[name]['address']} region west, epoch {state['epoch']}" in output, output[-3000:]
    assert health(lab, west(lab, "cp")) == "ready"


def test_failback_succeeds_with_the_suggested_dns_epoch(lab, refused):
    output = " ".join(refused[0].stdout.split())
    [number] = set(re.findall(r"-e dns_failover_epoch=(\d+)", output))
    assert number == "1001" and "run playbooks/names.yml" in output, output[-3000:]
    # The `refused` fixture only edited the state file. Run names.yml so that the name server serves that epoch.
    succeeded(play("playbooks/names.yml", "--limit", "lab-ops1"))
    succeeded(play("playbooks/names.yml"))
    # Pass the epoch as a string, exactly as the suggested command does.
    done, record = runbook(
        "dr_failback", "-e", f"dns_failover_epoch={number}", to="east", confirm="east", replay="none"
    )
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    wait_until_ready(lab)
    assert lab.client("read").get(f"{lab.edges[0]['cp']}/read/parted", timeout=5).json()["value"] == "before"
    for name in EAST:
        assert lab.host(name).run("nft list table inet holdfast_isolation").rc != 0


def test_dns_epoch_can_be_reset_to_the_regions_epoch(lab, refused):
    """Follows the README of role dns_failover.

    Without the reset, every later failover would need dns_failover_epoch.
    """
    epoch = region_status(lab, "lab-a1")["epoch"]
    for name in NAME_SERVERS:
        lab.host(name).check_output("systemctl stop gdnsd")
    for name in NAME_SERVERS:
        lab.host(name).check_output(f"""echo '{json.dumps({"region": "east", "epoch": epoch})}' > {STATE}""")
    succeeded(play("playbooks/names.yml"))
    state = [json.loads(lab.host(name).check_output(f"cat {STATE}")) for name in NAME_SERVERS]
    assert state == [{"region": "east", "epoch": epoch}] * 2
