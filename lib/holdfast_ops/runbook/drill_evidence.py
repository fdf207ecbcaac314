"""Cleanup after a drill, whether it passed or not: stops its client, writes its report and publishes its metrics.

The run is already over, so failures are warnings, never exceptions.
"""

import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3] / "app/src"
#: How long a client may take to write its last lines.
STOP_SECONDS = 5.0
COMMAND_SECONDS = 300.0
Warn = Callable[[str], None]


def stop_client(run: Path) -> None:
    """Stop the drill's client, which is still running if the drill ended early."""
    with contextlib.suppress(OSError, ValueError):
        pid = int((run / "probe.pid").read_text())
        (run / "probe.pid").unlink()  # another process may get that pid
        os.kill(pid, signal.SIGTERM)
        end = time.monotonic() + STOP_SECONDS
        while time.monotonic() < end:
            os.kill(pid, 0)
            time.sleep(0.05)


def write_reports(run: Path, warn: Warn) -> None:
    """Write the drill's HTML report next to its record, and update the index of all runs."""
    for arguments in (["report", str(run)], ["index", str(run.parent)]):
        code, _output, error = holdfast(*arguments)
        if code not in (0, 3, 4):  # 3 and 4 mean that a target was missed or not measured, which the report shows
            warn(f"holdfast evidence {arguments[0]}: {error}")


def publish_metrics(root: Path, hosts: list[str], upload: Callable[[str], list[str]], warn: Warn) -> None:
    """Publish the latest drill metrics for scraping. `upload` returns the hosts on which it failed."""
    if not hosts:
        return
    code, output, error = holdfast("metrics", str(root))
    if code != 0:
        warn(f"holdfast evidence metrics: {error}")
    if failed := upload(output) if code == 0 else hosts:
        warn(
            f"Could not publish the drill metrics on {', '.join(failed)}. "
            "The next drill from this control machine publishes them."
        )


def holdfast(*arguments: str) -> tuple[int, str, str]:
    """Run `holdfast evidence`.

    Returns the exit code (-1 if it did not start or timed out), stdout, and the end of its error output.
    """
    env = os.environ | {"PYTHONPATH": str(SOURCE)}
    command = [sys.executable, "-m", "holdfast", "evidence", *arguments]
    try:
        done = subprocess.run(
            command, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS
        )
    except (OSError, subprocess.SubprocessError) as error:
        return -1, "", str(error)[-300:]
    return done.returncode, done.stdout, (done.stderr or done.stdout).strip()[-300:]
