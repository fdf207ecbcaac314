"""Helpers for tests with two regions: running runbooks, checking their records, and reading a region's status."""

import json
import subprocess
import time

from tests.support import ROOT
from tests.support.lab.clients import play
from tests.support.programs import succeeded

EVIDENCE = ROOT / ".lab" / "evidence"
STALLED = "not measured: the probe itself stalled"
#: A generic failure reason. A drill's record lists it next to the specific reason whenever the RTO and RPO check fails.
EVALUATION = "the runbook failed in the task: Check RTO and RPO"
ATTEMPTS = 3
#: The lab's limit on the loss window of a failover, which is stricter than the drill's own target.
LOSS_WINDOW_SECONDS = 5
REGION = ["holdfast", "region"]


def runbook(
    name: str, *arguments: str, evidence=EVIDENCE, machine=None, **variables
) -> tuple[subprocess.CompletedProcess[str], dict]:
    """Run a runbook, and return its process and record.

    To run as another operator, pass their inventory and environment in `machine`.
    """
    # used to ignore older records, which the run may fetch from the monitors
    started = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    done = play(
        f"runbooks/{name}.yml", *arguments, variables={"reason": "a test of the lab", **variables}, **machine or {}
    )
    runs = sorted(run for run in evidence.glob(f"*-{name}") if run.name >= started)
    return done, json.loads((runs[-1] / "record.json").read_text()) if runs else {}


def assert_passed(done: subprocess.CompletedProcess[str], record: dict) -> None:
    """Assert that the drill was measured and passed."""
    print(
        {
            name: record.get(name)
            for name in ("verdict", "reasons", "rto_seconds", "loss_window_seconds", "lost_acked_total")
        }
    )
    assert done.returncode == 0 and record["verdict"] == "passed", f"{record.get('reasons')}\n{done.stdout[-4000:]}"
    assert record["rto_seconds"] is not None


def only_stalled(record: dict) -> bool:
    """Whether the drill failed only because its probe (the measuring client) stalled, as happens on a busy machine.

    A forbidden loss or a consistency violation is a reason of its own, even after a stall.
    """
    if record.get("min_loss_window_seconds", 0) >= LOSS_WINDOW_SECONDS:
        return False
    reasons = [reason for reason in record.get("reasons", []) if not reason.startswith(EVALUATION)]
    return bool(reasons) and all(reason.startswith(STALLED) for reason in reasons)


def measured_drill(drill, undo) -> tuple[subprocess.CompletedProcess[str], dict]:
    """Run a drill that must pass. If it fails only because the probe stalled, call `undo` and try again."""
    done, record = drill()
    for _ in range(ATTEMPTS - 1):
        if only_stalled(record):
            undo()
            done, record = drill()
    assert_passed(done, record)
    return done, record


def switch_to(lab, region: str) -> None:
    """Makes a region active again after a drill, whatever the fault was."""
    start_hosts(lab)
    done, _ = runbook("dr_failback", to=region, confirm=region, replay="none")
    assert done.returncode == 0, done.stdout[-4000:]


def start_hosts(lab) -> None:
    subprocess.run([ROOT / "bin" / "lab", "create"], check=True, capture_output=True)


def set_delay(regions: int, zones: int = 0) -> None:
    succeeded(
        subprocess.run(
            [ROOT / "bin/lab", "delay", f"--regions={regions}", f"--zones={zones}"], capture_output=True, text=True
        )
    )


def region_status(lab, name: str) -> dict:
    return json.loads(lab.host(name).check_output(" ".join([*REGION, "status"])))


def health(lab, url: str) -> str:
    """Return `ready`, or the reason that the edge's /health gives for not being ready."""
    response = lab.client(None).get(f"{url}/health", timeout=5)
    return "ready" if response.status_code == 200 else response.json()["reason"]


def west(lab, mode: str) -> str:
    return f"https://{lab.hosts['lab-dr1']['address']}:{ {'cp': 5001, 'ap': 5002}[mode] }"
