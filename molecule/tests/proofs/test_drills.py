"""Runs bin/drills for one round with few keys, and checks its results and exit code."""

import json
import subprocess
from datetime import datetime

import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.lab.measured import hosts_first
from tests.support.lab.regions import EVIDENCE, region_status

KEYS = 3000
#: As in the other proofs. At 100, the load and Ansible together overload two slow cores, and the limits then measure
#: that instead of the switchover.
WRITES_PER_SECOND = 40


@pytest.fixture(scope="module")
def drills(lab, tmp_path_factory):
    """Run one round. Returns the finished process and its JSON results."""
    wait_until_ready(lab)
    file = tmp_path_factory.mktemp("drills") / "drills.json"
    options = ["--count", "1", "--keys", str(KEYS), "--writes-per-second", str(WRITES_PER_SECOND), "--json", file]
    with hosts_first():
        done = subprocess.run([ROOT / "bin/drills", *options], env=USERS_ENVIRONMENT, capture_output=True, text=True)
    print(done.stdout)
    assert file.exists(), done.stdout + done.stderr
    return done, json.loads(file.read_text())


def test_one_round_passes_and_reports_consistent_results(lab, drills):
    done, results = drills
    assert [drill["runbook"] for drill in results["drills"]] == ["dr_failover", "dr_failback"], (
        done.stdout + done.stderr
    )
    assert done.returncode == (0 if results["held"] else 1)
    assert results["held"] == (not any(drill["broken"] for drill in results["drills"]))
    for drill in results["drills"]:
        assert not drill["reasons"] and not drill["broken"], drill
        assert set(drill["phases"]) >= {"Open", "Preflight", "Confirm", "Prepare", "Switch", "Verify", "Close"}
        assert all(0 <= overhead <= seconds for seconds, overhead in drill["phases"].values())
    failover, failback = (drill["measured"] for drill in results["drills"])
    assert 0 < failover["rto_seconds"] < 120
    assert failback["lost"] == 0
    for side in ("nodes", "peers"):
        assert min(node["keys"] for node in region_status(lab, "lab-a1")[side].values()) >= KEYS, side
    assert (
        lab.client("read")
        .get(f"{lab.edges[0]['cp']}/read/__drill:key:00000007", timeout=5)
        .json()["value"]
        .endswith("00000007")
    )


def test_drill_metrics_are_published_for_scraping(lab, drills):
    text = lab.host("lab-ops1").check_output("cat /var/lib/prometheus/node-exporter/holdfast_drills.prom")
    for drill in drills[1]["drills"]:
        name = f'holdfast_drill_last_run_timestamp_seconds{{runbook="{drill["runbook"]}"}} '
        [published] = [float(line.removeprefix(name)) for line in text.splitlines() if line.startswith(name)]
        ended = json.loads((EVIDENCE / drill["evidence"] / "record.json").read_text())["ended"]
        assert abs(published - datetime.fromisoformat(ended).timestamp()) < 0.01, text
