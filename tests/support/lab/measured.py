"""Measures the lab under load while a test changes it: 40 requests a second through DNS, in both modes.

With more than two cores, set PROBE_REQUESTS=200. On two, that load leaves Ansible too little CPU for the proofs' time
limits.
"""

import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.support import ROOT
from tests.support.figures import publish_change
from tests.support.lab.clients import wait_until_ready

#: Writes per second in each mode. Reads run at the same rate.
RATE = int(os.environ.get("PROBE_REQUESTS", "40")) // 4
MAX_P99_MS = 500
#: The cgroup file that sets the combined CPU weight of all containers. It exists only where systemd does not manage the
#: cgroups.
SHARES = Path("/sys/fs/cgroup/cpu/docker/cpu.shares")


@contextmanager
def hosts_first() -> Iterator[None]:
    """Give the hosts CPU priority over Ansible, which in production runs on a separate machine.

    By default each Ansible process would get as much CPU as all hosts together.
    """
    with ExitStack() as cleanup:
        if os.access(SHARES, os.W_OK):
            cleanup.callback(SHARES.write_text, SHARES.read_text())
            SHARES.write_text(str(8 * 1024))
        yield


@contextmanager
def steady_writeback() -> Iterator[None]:
    """Flushes the disk that all hosts share, a little at a time.

    Setting up a host leaves hundreds of MB of dirty pages. Flushed at once, they delay every node's fsync by up to a
    request's timeout.
    """
    stopping = threading.Event()

    def flush() -> None:
        while not stopping.wait(0.25):
            os.sync()

    thread = threading.Thread(target=flush)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


@contextmanager
def measured(lab, directory: Path, rate: float = RATE, figure: str = "") -> Iterator[None]:
    """Run load during the block, and assert that no request fails and that p99 latency stays below MAX_P99_MS.

    `figure` names the change in docs/measured.md.
    """
    os.sync()
    wait_until_ready(lab)
    record = directory / "probe.jsonl"
    holdfast = [sys.executable, "-m", "holdfast", "probe"]
    env = os.environ | {"PYTHONPATH": str(ROOT / "app/src")}
    servers = [f"--resolver={lab.hosts[name]['address']}" for name in lab.watchers]
    given = ["--ca-file", lab.ca_file, "--token-file", lab.data["token_files"]["write"], *servers]
    options = [f"--rate={rate}", "--duration=3600", "--realtime"]
    targets = [
        part
        for mode, port in (("cp", 5001), ("ap", 5002))
        for part in ("--target", f"{mode}/{mode}=https://{mode}.holdfast.test:{port}")
    ]
    client = subprocess.Popen(
        [*holdfast, "run", *targets, *given, "--out", record, *options], env=env, stdout=subprocess.DEVNULL
    )
    try:
        with hosts_first(), steady_writeback():
            yield
    finally:
        client.send_signal(signal.SIGTERM)
        client.wait(timeout=60)
    result = subprocess.run(
        [*holdfast, "report", record, "--json"], env=env, capture_output=True, text=True, check=True
    )
    report = json.loads(result.stdout)
    operations = {
        (mode, name): one for mode, stats in report["modes"].items() for name, one in stats["operations"].items()
    }
    for (mode, name), one in operations.items():
        print(mode, name, one["outcomes"], {p: one["latency_ms"][p] for p in ("p50", "p99", "max")})
    print(f"{report['seconds']:.0f} s, the client stalled for {report['probe']['stalled_seconds']} s")
    requests = sum(one["offered"] for one in operations.values())
    assert requests > report["seconds"] * rate, "the client sent too few requests"
    for what, one in operations.items():
        assert one["availability"] == 1.0, (what, one["outcomes"])
        assert one["latency_ms"]["p99"] < MAX_P99_MS, (what, one["latency_ms"])
    if figure:
        publish_change(figure, report["seconds"], requests, operations["cp", "write"]["latency_ms"]["p99"])
