"""Failover after a power loss, failback, and an unfenced promotion, using the real runbooks and measured by a client.

A second operator runs both drills, on a new laptop.
"""

import json
import subprocess
import time
from pathlib import Path
from urllib.parse import urljoin

import pytest

from tests.support import ROOT
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.colleague import Colleague
from tests.support.lab.measured import hosts_first
from tests.support.lab.regions import (
    REGION,
    health,
    measured_drill,
    region_status,
    runbook,
    start_hosts,
    switch_to,
    west,
)
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

#: Drill options with a low request rate. All hosts may share two cores, so at higher rates the drill would measure CPU
#: saturation.
CLIENT = {"drill": True, "drill_writes_per_second": 20, "drill_reads_per_second": 5}
EAST = (("lab-a1", "db_g1"), ("lab-b1", "db_g2"), ("lab-c1", "db_g3"))


@pytest.fixture(scope="module", autouse=True)
def hosts_get_cpu_priority():
    with hosts_first():
        yield


@pytest.fixture(scope="module")
def colleague(tmp_path_factory):
    return Colleague(tmp_path_factory.mktemp("colleague"))


@pytest.fixture(scope="module")
def failed_over(lab, colleague):
    """Cut the power to east and fail over to west. Returns the runbook's process and record."""
    wait_until_ready(lab)
    edges = {edge["zone"]: edge for edge in lab.edges}
    lab.client().post(f"{edges['a']['cp']}/write/before", data="the fault", timeout=5).raise_for_status()
    return measured_drill(
        lambda: colleague.runbook("dr_failover", to="west", fault="power", **CLIENT), lambda: switch_to(lab, "east")
    )


def test_west_takes_over_from_a_region_without_power(lab, failed_over):
    _, record = failed_over
    print({phase["title"]: (phase["seconds"], phase["ansible_seconds"]) for phase in record["phases"]})
    assert record["drill"] is True and record["fault"]["kind"] == "power"
    assert [phase["title"] for phase in record["phases"]] == [
        "Open",
        "Preflight",
        "Confirm",
        "Prepare",
        "Switch",
        "Verify",
        "Close",
    ]
    assert 0 < record["rto_seconds"] < 120, "the client must see the outage begin and end"
    assert record["loss_window_seconds"] < 5
    assert record["measurement"]["lock_and_counter"]["grants"] > 0
    assert lab.client("read").get(f"{west(lab, 'cp')}/read/before", timeout=5).json()["value"] == "the fault"


def test_failover_fires_the_region_alert_and_no_unrelated_alerts(failed_over):
    fired = failed_over[1]["facts"]["alerts_fired_after_seconds"]
    assert "RegionUnseen east" in fired, fired
    fault_alerts = {"RegionUnseen", "HostDown", "ServiceDown", "NoRegionServes", "TargetDown"}
    load_alerts = {"SlowRequests", "HighErrorRate", "ErrorBudgetBurns"}
    assert {alert.split()[0] for alert in fired} <= fault_alerts | load_alerts, fired


def test_a_stale_checkout_causes_a_warning_but_does_not_block_the_failover(failed_over):
    """The colleague who ran the failover has a clone that lacks the last deployed commit."""
    assert "this checkout is stale" in failed_over[0].stdout


def test_every_monitor_shows_the_drill(lab, colleague, failed_over):
    run = max(colleague.evidence.glob("*-dr_failover")).name
    client = lab.client(None)
    for monitor in lab.data["monitors"]:
        client.auth = ("holdfast", Path(monitor["password_file"]).read_text().strip())
        index = urljoin(monitor["url"], "/user/")
        assert run in client.get(index, timeout=10).text
        page = client.get(f"{index}{run}/report.html", timeout=10).text
        assert "<svg" in page and "http://" not in page.replace("http://www.w3.org", "")


def test_promoted_nodes_become_members_without_intervention(lab, failed_over):
    wait_on_lab(
        "all nodes are members",
        lambda: {n["state"] for n in region_status(lab, "lab-dr1")["nodes"].values()} == {"member"},
        60,
    )


def test_old_region_is_fenced_when_its_power_returns(lab, failed_over):
    """East comes back with its data intact, and clients still know its addresses."""
    start_hosts(lab)
    reasons: set[str] = set()

    def closed() -> bool:
        reasons.clear()
        for edge in lab.edges:
            for mode in ("cp", "ap"):
                try:
                    response = lab.client().post(f"{edge[mode]}/write/late", data="x", timeout=5)
                except OSError:
                    return False
                assert response.status_code != 200, f"{edge['zone']} acknowledged a write: {response.text}"
                reasons.add(response.json()["error"]["code"])
        return reasons == {"fenced"}

    wait_on_lab("every edge of east says fenced", closed, 90)


def test_deploy_keeps_west_primary_and_removes_a_surplus_app_instance(lab, failed_over):
    host = lab.host("lab-dr1")

    def containers() -> list[str]:
        return sorted(host.check_output("docker ps --all --format '{{.Names}}={{.ID}}'").split())

    before = containers()
    third = (
        "{services: {app_cp_3: {extends: {file: /opt/holdfast/app.yaml, service: app_cp_2}, container_name: app_cp_3}}}"
    )
    host.check_output("echo %s | docker compose --project-name holdfast --file - up --detach", third)
    assert len(containers()) == len(before) + 1
    for playbook in ("zones", "names"):
        succeeded(play(f"playbooks/{playbook}.yml", "--limit", "lab-dr1"))
    assert containers() == before
    assert {n["role"] for n in region_status(lab, "lab-dr1")["nodes"].values()} == {"primary"}
    assert health(lab, west(lab, "cp")) == "ready"


def test_failback_to_east_loses_no_write(lab, colleague, failed_over):
    lab.client().post(f"{west(lab, 'cp')}/write/meanwhile", data="in west", timeout=5).raise_for_status()
    _, record = measured_drill(
        lambda: colleague.runbook("dr_failback", to="east", replay="none", **CLIENT), lambda: switch_to(lab, "west")
    )
    assert record["lost_acked_total"] == 0 and record["rto_seconds"] < 60
    both = record["measurement"]["lock_and_counter"]
    assert both["increments"] > 0 and both["increments_lost"] == both["granted_twice"] == 0, both
    wait_until_ready(lab)
    for key, value in (("before", "the fault"), ("meanwhile", "in west")):
        assert lab.client("read").get(f"{lab.edges[-1]['cp']}/read/{key}", timeout=5).json()["value"] == value
    assert {n["role"] for n in region_status(lab, "lab-a1")["peers"].values()} == {"replica"}
    # The nodes should resync partially. Allow one full resync, which happens if Redis's 10 s replication ping lands
    # during the switch.
    full_resyncs = [
        lab.host(h).check_output(f"docker exec {n} redis-cli --raw info stats | grep -c ^sync_full:0; true") == "0"
        for h, n in EAST
    ]
    assert full_resyncs.count(True) <= 1, full_resyncs


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        pytest.param(
            {"to": "north"},
            "-e to=east or -e to=west",
            marks=pytest.mark.long,
        ),
        pytest.param({"to": "east"}, "already active", marks=pytest.mark.long),
        pytest.param({"to": "west", "reason": "x"}, "8 characters", marks=pytest.mark.long),
        ({"to": "west", "confirm": "east"}, "-e confirm=west"),
    ],
)
def test_invalid_failover_is_refused_before_any_change(lab, variables, message):
    done, _ = runbook("dr_failover", **variables)
    assert done.returncode != 0 and message in done.stdout + done.stderr, done.stdout[-3000:]
    wait_until_ready(lab)


@pytest.mark.long
def test_check_mode_changes_nothing(lab):
    succeeded(
        play(
            "runbooks/dr_failover.yml",
            "--check",
            variables={"to": "west", "reason": "a test of the lab", "confirm": "west"},
        )
    )
    assert {health(lab, edge["cp"]) for edge in lab.edges} == {"ready"}


@pytest.fixture(scope="module")
def probe(lab, tmp_path_factory):
    """Provide the probe's log file, a function that runs `holdfast probe`, and a function that counts lost CP
    writes.
    """
    file = tmp_path_factory.mktemp("probe") / "probe.jsonl"
    env = {"PYTHONPATH": str(ROOT / "app/src"), "PATH": "/usr/bin:/bin"}
    access = ["--ca-file", lab.ca_file, "--token-file", lab.data["token_files"]["write"]]

    def command(*arguments: str) -> subprocess.Popen[bytes]:
        full = [ROOT / ".venv/bin/python", "-m", "holdfast", "probe", *arguments]
        return subprocess.Popen([*full, *(access if arguments[0] != "report" else [])], env=env, stdout=subprocess.PIPE)

    def lost(*targets: str) -> int:
        assert command("verify", str(file), *(f"--target={target}" for target in targets)).wait() == 0
        report = json.loads(command("report", str(file), "--json").communicate()[0])
        return report["modes"]["cp"]["recovery"]["lost"]

    return file, command, lost


@pytest.mark.long
def test_probe_detects_the_writes_lost_by_an_unfenced_promotion(lab, probe):
    """Negative control: east is not fenced, so it acknowledges writes for the few seconds until it learns of the
    promotion.
    """
    wait_until_ready(lab)
    file, command, lost = probe
    targets = [f"--target={edge['zone']}/cp={edge['cp']}" for edge in lab.edges]
    client = command("run", *targets, "--rate=20", "--duration=180", "--prefix=no-drill:", f"--out={file}")
    wait_on_lab("it writes", lambda: file.exists() and file.read_text().count('"op":"write"') > 60, 30)
    host = lab.host("lab-dr1")
    epoch = region_status(lab, "lab-dr1")["epoch"] + 1
    for node in ("db_g1", "db_g2", "db_g3"):
        host.check_output(f"docker exec {node} redis-cli -e replicaof no one")
    promoted = time.monotonic()
    host.check_output(" ".join([*REGION, f"promote --epoch {epoch} --reason 'a test without a fence'"]))
    wait_on_lab("east says fenced", lambda: {health(lab, edge["cp"]) for edge in lab.edges} == {"fenced"}, 30)
    print(f"east was fenced {time.monotonic() - promoted:.1f} s after the promotion began")
    client.terminate()
    client.wait(timeout=20)
    assert lost(f"d/cp={west(lab, 'cp')}") > 0


@pytest.mark.long
def test_failback_replays_unreplicated_writes(lab, probe):
    """The first failback stops, because some writes never reached west.

    A second one with replay=safe recovers them all.
    """
    _file, _command, lost = probe
    done, _ = runbook("dr_failback", to="east", confirm="east")
    assert done.returncode != 0 and "replay=safe" in done.stdout, done.stdout[-3000:]
    done, _ = runbook("dr_failback", to="east", confirm="east", replay="safe")
    assert done.returncode == 0, done.stdout[-4000:]
    wait_until_ready(lab)
    assert lost(*(f"{edge['zone']}/cp={edge['cp']}" for edge in lab.edges)) == 0
