"""Helpers that run or kill runbooks, and keep load on every edge in both modes meanwhile."""

import os
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager

from tests.support import ROOT
from tests.support.figures import publish_change
from tests.support.lab.clients import USERS_ENVIRONMENT, Client, play, wait_until_ready


def runbook(name: str, **variables: object) -> str:
    """Run a runbook that must succeed, and return its output."""
    started = time.monotonic()
    done = play(f"runbooks/{name}.yml", variables={"reason": "a test of the lab", **variables})
    print(f"{name} {variables}: {time.monotonic() - started:.0f} s")
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-1000:]
    return done.stdout


def refused(name: str, **variables: object) -> str:
    """Run a runbook that must fail, and return its output."""
    done = play(f"runbooks/{name}.yml", variables={"reason": "a test of the lab", **variables})
    assert done.returncode != 0
    return done.stdout + done.stderr


def killed(name: str, at: str, **variables: object) -> None:
    """Start a runbook, and kill its process group during the task named `at`."""
    given = [
        part
        for pair in ({"reason": "a test of the lab"} | variables).items()
        for part in ("-e", "{}='{}'".format(*pair))
    ]
    command = [ROOT / ".venv/bin/ansible-playbook", f"runbooks/{name}.yml", "-i", "inventories/lab", *given]
    kill_at(at, command, cwd=ROOT, env=USERS_ENVIRONMENT)


def kill_at(at: str, command: list, **where) -> None:
    process, output = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True, **where), ""
    assert process.stdout
    for line in process.stdout:
        output = output[-4000:] + line
        if line.startswith("TASK [") and at in line:
            time.sleep(1)
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            return
    raise AssertionError(f"the run ended before the task {at!r}: {process.wait()}\n{output}")


@contextmanager
def load(lab, without: str = "", lost: int = 0, restarts: int = 0, figure: str = "") -> Iterator[None]:
    """Run clients against every edge in both modes during the block, except in the zone `without`, which is expected to
    fail.

    `lost` is how many requests each client may lose, because they were in flight when a fault hit. `restarts` is
    how often the block restarts a node: each time, an AP write may be unreadable until the node is back.
    `figure` names the change in docs/measured.md.
    """
    wait_until_ready(lab)
    edges = [edge for edge in lab.edges if edge["zone"] != without]
    clients = [Client(lab, edge, mode, restarts) for edge in edges for mode in ("cp", "ap")]
    for client in clients:
        client.start()
    started = time.monotonic()
    time.sleep(1)
    try:
        yield
    finally:
        for client in clients:
            client.stopping.set()
        for client in clients:
            client.join(timeout=30)
    seconds = time.monotonic() - started
    pairs, slowest = sum(client.done for client in clients), max(client.slowest for client in clients)
    failed = sum(len(client.failed) for client in clients)
    print(f"{pairs} writes and as many reads in {seconds:.0f} s, {failed} failed, the slowest took {slowest:.1f} s")
    for client in clients:
        if client.failed:
            print(f"failed through zone {client.edge['zone']}, in {client.mode} mode: {client.failed[:3]}")
        if client.unreplicated:
            print(f"unreadable while zone {client.edge['zone']}'s node was down: {list(client.unreplicated)}")
            client.assert_replicated()
        assert client.done > seconds, "the client completed too few requests"
        assert len(client.failed) <= lost, (client.edge["zone"], client.mode, len(client.failed), client.failed[:3])
    if figure:
        publish_change(figure, seconds, 2 * pairs)
