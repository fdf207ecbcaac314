"""Arms automatic failover on a lab with a witness."""

import json
import time
from contextlib import contextmanager

from tests.support.lab.regions import region_status
from tests.support.waiting import wait_on_lab

HOST = {"east": "lab-a1", "west": "lab-dr1"}


def auto(lab, region: str, switch: str = "status") -> dict:
    done = lab.host(HOST[region]).run(f"holdfast region auto {switch}")
    return json.loads(done.stdout or "{}") | {"stderr": done.stderr}


def arm(lab) -> tuple[str, str]:
    """Arm automatic failover, and return the names of the active region and the standby."""
    regions = ("east", "west") if region_status(lab, "lab-a1")["serving_epoch"] else ("west", "east")
    end = time.monotonic() + 90
    while (status := auto(lab, regions[0], "on")).get("state") != "armed":
        assert time.monotonic() < end, status
    return regions


@contextmanager
def no_failover(lab):
    active, _ = arm(lab)
    epoch = region_status(lab, HOST[active])["serving_epoch"]
    yield
    wait_on_lab("it is armed again", lambda: auto(lab, active).get("state") == "armed", 90)
    assert region_status(lab, HOST[active])["serving_epoch"] == epoch
