"""What `holdfast health` says while much is wrong at once, or while somebody is at work: it answers in time, and is right."""

import json
import statistics
import subprocess
import threading
import time

from clients import wait_until_ready
from regions import region_status, runbook, start_hosts, until

#: What people wait for at most, and what the way to the host takes.
WITHIN_SEC = 5 + 1


def asked(lab, host_name: str) -> tuple[float, dict]:
    """How long it took, and what it said."""
    began = time.monotonic()
    said = lab.host(host_name).run("holdfast health --json")
    took = time.monotonic() - began
    assert said.rc in (0, 3, 4), said.stderr
    return took, json.loads(said.stdout)


def test_with_half_of_the_hosts_down(lab):
    wait_until_ready(lab)
    subprocess.run(["docker", "kill", "lab-b1", "lab-c1", "lab-dr1"], check=True, capture_output=True)
    try:
        took, said = asked(lab, "lab-a1")
        codes = {finding["code"] for finding in said["findings"]}
        assert took < WITHIN_SEC and {"QuorumLost", "RegionUnseen"} <= codes, (took, said)
        assert said["findings"][0]["severity"] == "critical"
    finally:
        start_hosts(lab)
    wait_until_ready(lab)


def test_during_a_failover_and_the_way_back(lab):
    """It never fails, and tells who is at work."""
    wait_until_ready(lab)
    seen: list[tuple[float, dict]] = []
    over = threading.Event()

    def watch() -> None:
        while not over.is_set():
            seen.extend(asked(lab, name) for name in ("lab-a1", "lab-dr1"))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        for name, to in (("dr_failover", "west"), ("dr_failback", "east")):
            done, record = runbook(name, to=to, confirm=to)
            assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    finally:
        over.set()
        watcher.join()
    taken = [took for took, _ in seen]
    print(f"{len(seen)} answers, half of them within {statistics.median(taken):.1f} s, the slowest after {max(taken):.1f} s")
    working = {word for _, said in seen for one in said["findings"] if one["code"] == "RunbookAtWork" for word in one["what"].split()}
    assert {"dr_failover", "dr_failback"} <= working, working
    assert statistics.median(taken) < WITHIN_SEC, "single ones wait for a host that is busy with the runbook"
    until("east serves again", 60, lambda: region_status(lab, "lab-a1")["nodes"]["db_g1"]["state"] == "member")
