"""Load during a change on the lab: 40 requests a second through DNS, in both modes.

With more than two cores, set PROBE_REQUESTS=200. On two, that load leaves Ansible too little CPU for the proofs' time limits.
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

from clients import ROOT, wait_until_ready

#: Writes and as many reads a second, on each face.
RATE = int(os.environ.get("PROBE_REQUESTS", "40")) // 4
SLOWEST_MS = 500
#: The weight of all containers together, where no systemd shares the processors out between services and users.
SHARES = Path("/sys/fs/cgroup/cpu/docker/cpu.shares")


@contextmanager
def hosts_first() -> Iterator[None]:
    """In real life the control machine is another one. Here each of Ansible's processes would weigh as much as all hosts together."""
    with ExitStack() as afterwards:
        if os.access(SHARES, os.W_OK):
            afterwards.callback(SHARES.write_text, SHARES.read_text())
            SHARES.write_text(str(8 * 1024))
        yield


@contextmanager
def steady_writeback() -> Iterator[None]:
    """Flushes the disk that all hosts share, a little at a time.

    Setting up a host leaves hundreds of MB of dirty pages. Flushed at once, they delay every node's fsync by up to a request's timeout.
    """
    over = threading.Event()

    def flush() -> None:
        while not over.wait(0.25):
            os.sync()

    thread = threading.Thread(target=flush)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


@contextmanager
def measured(lab, place: Path) -> Iterator[None]:
    """No request fails meanwhile, and of a hundred 99 are answered within SLOWEST_MS."""
    os.sync()
    wait_until_ready(lab)
    record = place / "probe.jsonl"
    holdfast = [sys.executable, "-m", "holdfast", "probe"]
    env = os.environ | {"PYTHONPATH": str(ROOT / "app/src")}
    servers = [f"--resolver={lab.hosts[name]['address']}" for name in lab.watchers]
    given = ["--ca-file", lab.ca_file, "--token-file", lab.data["token_files"]["write"], *servers]
    how = [f"--rate={RATE}", "--duration=3600", "--realtime"]
    targets = [
        part for face, port in (("cp", 5001), ("ap", 5002)) for part in ("--target", f"{face}/{face}=https://{face}.holdfast.test:{port}")
    ]
    client = subprocess.Popen([*holdfast, "run", *targets, *given, "--out", record, *how], env=env, stdout=subprocess.DEVNULL)
    try:
        with hosts_first(), steady_writeback():
            yield
    finally:
        client.send_signal(signal.SIGTERM)
        client.wait(timeout=60)
    said = subprocess.run([*holdfast, "report", record, "--json"], env=env, capture_output=True, text=True, check=True)
    report = json.loads(said.stdout)
    seen = {(face, name): one for face, held in report["modes"].items() for name, one in held["operations"].items()}
    for (face, name), one in seen.items():
        print(face, name, one["outcomes"], {p: one["latency_ms"][p] for p in ("p50", "p99", "max")})
    print(f"{report['seconds']:.0f} s, the client stood still for {report['probe']['stalled_seconds']} s")
    assert sum(one["offered"] for one in seen.values()) > report["seconds"] * RATE, "the control: the client got through"
    for what, one in seen.items():
        assert one["availability"] == 1.0, (what, one["outcomes"])
        assert one["latency_ms"]["p99"] < SLOWEST_MS, (what, one["latency_ms"])
