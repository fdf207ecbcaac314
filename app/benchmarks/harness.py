"""What run.py and overload.py do around their measurements: installing programs, directories and exit codes."""

from __future__ import annotations

import os
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from load import BenchmarkError
from targets import ROOT

sys.path.append(str(ROOT / "cli"))
from holdfast_cli.dev.programs import prepare_benchmark
from holdfast_cli.progress import Report
from holdfast_ops.errors import Problem


@contextmanager
def data_directory() -> Iterator[Path]:
    disk = os.environ.get("TMPDIR") or "/var/tmp"  # noqa: S108  Debian 13 keeps /tmp in memory, where fsync is free
    with tempfile.TemporaryDirectory(prefix="holdfast-", dir=disk) as directory:
        yield Path(directory)


def run(benchmark: Callable[[], None]) -> int:
    """Install the servers, run the benchmark, and return its exit code."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the servers are stopped
    try:
        with data_directory() as directory:
            prepare_benchmark(Report("benchmark", 0, directory))
        benchmark()
    except Problem as problem:
        print(f"{problem.detail}\nCause: {problem.cause}\nFix:   {problem.fix}", file=sys.stderr)
        return 2
    except (BenchmarkError, OSError) as error:
        print(f"The benchmark failed: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return 0
