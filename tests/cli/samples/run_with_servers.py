"""Runs bin/test with one stage, which starts two detached servers. Creates `recorded` once bin/test has seen them."""

import shutil
import signal
import sys
from pathlib import Path

from holdfast_cli import progress
from holdfast_cli.dev import leftovers, programs, results, tests

STAGE = 'for name in server dockerd; do setsid "./$name" 120 & echo $! > $name.pid; done; touch started; sleep 120'
HERE = Path.cwd()
family = leftovers._family


def announcing_family(known):
    started = (HERE / "started").exists()
    found = family(known)
    if started:
        (HERE / "recorded").touch()
    return found


for name in ("server", "dockerd"):
    (HERE / name).symlink_to(shutil.which("sleep"))
signal.signal(signal.SIGINT, signal.default_int_handler)
signal.signal(signal.SIGHUP, signal.SIG_DFL)
leftovers._family, leftovers.POLL_SECONDS = announcing_family, 0.05
results.FILE = HERE / "results.jsonl"
programs.prepare = lambda _report: "there"
tests.Report = lambda name, total: progress.Report(name, total, HERE)
tests.STAGES["policy"] = [["sh", "-c", f"cd {HERE}; exec > /dev/null 2>&1; {STAGE}"]]
sys.exit(tests.main(["policy"], ""))
