"""`holdfast health` stays fast and correct during a large outage and while a runbook is running."""

import json
import statistics
import subprocess
import threading
import time

from tests.support.lab.clients import wait_until_ready
from tests.support.lab.regions import region_status, runbook, start_hosts
from tests.support.waiting import wait_on_lab

#: The target response time, plus a second for SSH.
WITHIN_SEC = 5 + 1


def timed_health(lab, host_name: str) -> tuple[float, dict]:
    """Run `holdfast health`, and return its duration and report."""
    started = time.monotonic()
    result = lab.host(host_name).run("holdfast health --json")
    took = time.monotonic() - started
    assert result.rc in (0, 3, 4), result.stderr
    return took, json.loads(result.stdout)


def test_health_reports_quorum_loss_in_time_with_most_hosts_down(lab):
    wait_until_ready(lab)
    subprocess.run(["docker", "kill", "lab-b1", "lab-c1", "lab-dr1"], check=True, capture_output=True)
    try:
        took, report = timed_health(lab, "lab-a1")
        codes = {finding["code"] for finding in report["findings"]}
        assert took < WITHIN_SEC and {"QuorumLost", "RegionUnseen"} <= codes, (took, report)
        assert report["findings"][0]["severity"] == "critical"
    finally:
        start_hosts(lab)
    wait_until_ready(lab)


def test_health_reports_the_running_runbook_during_failover_and_failback(lab):
    wait_until_ready(lab)
    samples: list[tuple[float, dict]] = []
    stopping = threading.Event()

    def watch() -> None:
        while not stopping.is_set():
            samples.extend(timed_health(lab, name) for name in ("lab-a1", "lab-dr1"))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        for name, to in (("dr_failover", "west"), ("dr_failback", "east")):
            done, record = runbook(name, to=to, confirm=to)
            assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    finally:
        stopping.set()
        watcher.join()
    durations = [took for took, _ in samples]
    print(
        f"{len(samples)} answers, half of them within {statistics.median(durations):.1f} s, "
        f"the slowest after {max(durations):.1f} s"
    )
    working = {
        word
        for _, report in samples
        for one in report["findings"]
        if one["code"] == "RunbookAtWork"
        for word in one["what"].split()
    }
    assert {"dr_failover", "dr_failback"} <= working, working
    assert statistics.median(durations) < WITHIN_SEC, "health must usually stay fast while a runbook runs"
    wait_on_lab("east serves again", lambda: region_status(lab, "lab-a1")["nodes"]["db_g1"]["state"] == "member", 60)
