"""Measures this machine's speed, for limits on how long a CPU-bound playbook may take. Never scale an RTO with it."""

import subprocess
import sys
import time

from tests.support.lab.scripts import SCRIPTS

#: What `yardstick` returns on the idle machine for which the limits were chosen.
REFERENCE_SECONDS = 2.3


def yardstick() -> float:
    """Time a fixed workload on two cores."""
    work = [sys.executable, SCRIPTS / "yardstick.py"]
    started = time.monotonic()
    for process in [subprocess.Popen(work) for _ in range(2)]:
        process.wait()
    return time.monotonic() - started


def time_limit(seconds: float) -> float:
    """`seconds` on the reference machine, and proportionally more on a slower one."""
    limit = seconds * max(1, yardstick() / REFERENCE_SECONDS)
    print(f"the limit of {seconds} s is {limit:.0f} s on this machine")
    return limit
