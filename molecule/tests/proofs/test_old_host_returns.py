"""A lost host is replaced at a new address. The run is interrupted, the old host returns, and locks stay exclusive."""

import json
import os
import signal
import subprocess
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from holdfast_ops import paths
from holdfast_ops.lab.inventory import HOSTS_FILE

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.lab.regions import region_status, runbook, start_hosts
from tests.support.waiting import wait_on_lab

HOST, NODE, OLD_CONTAINER = "lab-b1", "db_g2", "lab-b1-old"
#: The last host of the region to learn the new address.
OUTDATED = "lab-c1"


def docker(*arguments: str) -> None:
    subprocess.run(["docker", *arguments], check=True, capture_output=True)


@contextmanager
def competing_for_locks(lab, addresses):
    """Ask all these edges for each new lock at once. Yields a list with the addresses that granted each lock."""
    clients, granted, over = {address: lab.client() for address in addresses}, [], threading.Event()

    def take(address, key):
        url = f"https://{address}:5001/v1/kv/{key}?ttl=3600"
        try:
            return clients[address].put(url, data=address, headers={"If-None-Match": "*"}, timeout=(0.3, 5)).ok
        except OSError:
            return False

    def compete():
        while not over.wait(0.1):
            results = pool.map(take, addresses, [f"lock-{uuid.uuid4()}"] * len(addresses))
            granted.append([address for address, won in zip(addresses, results, strict=True) if won])

    with ThreadPoolExecutor(len(addresses) + 1) as pool:
        running = pool.submit(compete)
        try:
            yield granted
        finally:
            over.set()
            running.result()


def serves(lab, address) -> bool:
    try:
        response = lab.client(None).get(f"https://{address}:5001/health", timeout=2)
    except OSError:
        return False
    return response.ok and response.json()["zone"] == lab.hosts[HOST]["zone"]


def replace_until(done, log) -> None:
    """Run replace_host, and press Ctrl-C once ``done`` returns true."""
    variables = json.dumps({"host": HOST, "confirm": HOST, "reason": "a test of the lab"})
    command = [ROOT / ".venv/bin/ansible-playbook", "runbooks/replace_host.yml", "-e", variables]
    options = {"cwd": ROOT, "env": USERS_ENVIRONMENT, "stdin": subprocess.DEVNULL, "start_new_session": True}
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output, **options) as run:
        try:
            wait_on_lab("the new host serves", lambda: run.poll() is not None or done(), 1500)
            assert run.poll() is None, log.read_text()[-5000:]
        finally:
            if run.poll() is None:
                os.killpg(run.pid, signal.SIGINT)


def test_locks_stay_exclusive_when_the_old_host_returns(lab, tmp_path):
    wait_until_ready(lab)
    old, outdated = lab.hosts[HOST]["address"], lab.hosts[OUTDATED]["address"]
    new = f"{old.rpartition('.')[0]}.42"
    [old_key] = [line for line in paths.KNOWN_HOSTS.read_text().splitlines(True) if line.startswith(f"{HOST},")]
    with competing_for_locks(lab, [lab.hosts["lab-a1"]["address"], old, new, outdated]) as granted:
        docker("kill", HOST)
        docker("rename", HOST, OLD_CONTAINER)
        HOSTS_FILE.write_text(HOSTS_FILE.read_text().replace(old, new))
        start_hosts(lab)
        paths.KNOWN_HOSTS.write_text(paths.KNOWN_HOSTS.read_text() + old_key.removeprefix(f"{HOST},"))
        replace_until(lambda: serves(lab, new), tmp_path / "interrupted.log")

        docker("start", OLD_CONTAINER)
        wait_on_lab("the old node is back", lambda: region_status(lab, OUTDATED)["nodes"][NODE].get("state"), 300)
        before = len(granted)
        wait_on_lab("300 more locks are granted", lambda: sum(map(bool, granted[before:])) >= 300, 600)
        assert region_status(lab, OUTDATED)["nodes"][NODE]["why_not"] == "replaced"
        writes = [lab.client().put(f"https://{outdated}:5001/v1/kv/acks", data="", timeout=10) for _ in range(30)]
        assert {node for write in writes for node in write.json()["acks"]} == {"db_g1", "db_g3"}
        assert "replace_host" in lab.host(OUTDATED).run("holdfast health").stdout

        done, record = runbook("replace_host", host=HOST, confirm=HOST)
        assert record.get("verdict") == "passed", done.stdout[-5000:]
    docker("rm", "--force", "--volumes", OLD_CONTAINER)
    print("locks by the edges that granted them:", Counter(map(tuple, granted)))
    assert max(map(len, granted)) == 1
    assert {new, outdated} <= {address for winners in granted[before:] for address in winners}
    assert all(node["votes"] for node in region_status(lab, OUTDATED)["nodes"].values())
