"""`holdfast-deploy report` on the lab."""

import json
import subprocess

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT


def reported_runs(directory) -> list[dict]:
    """Run `holdfast-deploy report` without any local records, and return the runs that it lists, oldest first."""
    command = [
        ROOT / "bin/holdfast-deploy",
        "report",
        "-i",
        "inventories/lab",
        "--from",
        "2025-01-01",
        "--out",
        directory,
    ]
    command += ["-e", f"evidence_directory={directory}/evidence"]
    done = subprocess.run(
        command, cwd=ROOT, env=USERS_ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    # 3: the period starts before the lab existed, so it has gaps
    assert done.returncode == 3, done.stdout + done.stderr
    report = json.loads(next(directory.glob("recovery-*.json")).read_text())
    assert report["unreachable_hosts"] == []
    return report["runs"]
