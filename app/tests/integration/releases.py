"""Runs an earlier release of the service beside this one."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

from tests.support.service.cluster import SRC, USUAL


def last_release(directory: Path) -> dict[str, Any]:
    """Export the last release to ``directory``, and return the options with which ``Cluster.run`` starts it."""
    archive = subprocess.check_output(["git", "archive", "f1c6e9dd", "app/src"], cwd=SRC.parents[1])
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    return {"launch": USUAL, "PYTHONPATH": str(directory / "app/src")}
