"""A slow replication link increases the data loss of a failover, and the drill's probe measures that."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from holdfast.probe.records import stamp

from tests.support.service.cluster import SRC, TOKENS
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

HOLDFAST = [sys.executable, "-m", "holdfast"]
ENV = {"PATH": "/usr/bin:/bin", "PYTHONPATH": str(SRC)}
#: The bandwidth of each throttled link, in bytes per second. The probe's writes need over four times as much.
SLOW = 2500.0


def drill(regions: Regions, place: Path, rate: float) -> tuple[dict[str, Any], float]:
    """Kill west under load, with replication limited to ``rate``. Return the probe's results and east's lag."""
    place.mkdir()
    (place / "token").write_text(TOKENS["boss"])
    west, east = regions.west.run("serve", "cp"), regions.east.run("serve", "cp")
    regions.west.run("replicate", "ap")  # writes the heartbeats that measure the standby's lag
    wait_for("serves", west.ready)
    public = regions.proxies.path(west.port)
    probe = place / "probe.jsonl"
    access = ["--token-file", str(place / "token"), "--rate"]
    running = ["probe", "run", "--target", f"cp/cp=http://127.0.0.1:{public.port}", "--duration", "60"]
    running += [*access, "50", "--out", str(probe)]
    client = subprocess.Popen([*HOLDFAST, *running], env=ENV, stdout=subprocess.DEVNULL)
    try:
        for cable in regions.cables.values():
            cable.rate = rate
        time.sleep(6)
        _code, result, _stderr = regions.east.region("status")
        lag = max(float(result["nodes"][name]["lag_seconds"]) for name in NAMES)
        fault = time.time()
        for cable in regions.cables.values():
            cable.cut = True  # data in flight is lost with the sender
        regions.west.kill_nodes()
        west.stop()
        regions.fail_over()
        public.target = east.port
        wait_for("serves", east.ready)
        time.sleep(2)
    finally:
        client.terminate()
        client.wait(timeout=20)
    reading = [*HOLDFAST, "probe", "verify", str(probe), *access, "1000"]
    subprocess.run(reading, env=ENV, check=True, stdout=subprocess.DEVNULL, timeout=60)
    judging = [*HOLDFAST, "probe", "report", str(probe), "--json", "--fault-at", stamp(fault)]
    done = subprocess.run(judging, env=ENV, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    measured = json.loads(done.stdout)["modes"]["cp"]
    assert measured["recovery"]["recovered"], measured
    # Every stale read is explained by a lost write.
    assert measured["violations"] == measured["reads"]["stale_of_lost_writes"], measured["examples"]
    measured = measured["recovery"]
    return measured, lag


@pytest.mark.long
def test_an_unthrottled_link_loses_almost_no_writes(regions: Regions, tmp_path: Path) -> None:
    measured, lag = drill(regions, tmp_path / "drill", 0.0)
    assert measured["rpo_seconds"] < 0.5, measured
    assert measured["lost_acked_writes"] < 25, measured
    assert lag < 4.0


@pytest.mark.long
def test_a_slow_link_raises_the_rpo(regions: Regions, tmp_path: Path) -> None:
    measured, lag = drill(regions, tmp_path / "drill", SLOW)
    assert measured["rpo_seconds"] > 1.0, measured
    assert measured["lost_acked_writes"] > 25, measured
    assert lag > 1.0, "the lag must be visible before the failover"
