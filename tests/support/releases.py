"""Exports earlier releases from Git."""

import subprocess
from pathlib import Path

from tests.support import ROOT

LAST_RELEASE = "5821e37e"
#: The first two releases pin ansible-core 2.19, which does not support the newest Python.
OLD_RELEASES_PYTHON = "/usr/bin/python3"


def export(release: str, directory: Path, *paths: str) -> Path:
    """Unpack `release`, or only its `paths`, into `directory` and return that. `release` is COMMIT or COMMIT:FOLDER."""
    archive = subprocess.run(["git", "archive", release, *paths], cwd=ROOT, capture_output=True)
    assert archive.returncode == 0, f"{archive.stderr.decode()}In a shallow clone, run git fetch --unshallow."
    directory.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-xC", directory], input=archive.stdout, check=True)
    return directory
