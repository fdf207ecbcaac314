"""The command line.

`bin/lab` and `bin/test` start before anything is installed, so they import only the standard library.

Every launcher imports this module first, and it exits on an unsupported Python. Keep its syntax valid for old versions.
"""

from __future__ import annotations

import runpy
import sys
from pathlib import Path

#: Same range as requires-python in pyproject.toml. No pinned ansible-core runs outside it.
OLDEST_PYTHON, NEWEST_PYTHON = (3, 11), (3, 15)


def unsupported_python(program: str, version: tuple[int, ...]) -> str:
    """Why Holdfast cannot use this interpreter; empty if it can."""
    if OLDEST_PYTHON <= version <= NEWEST_PYTHON:
        return ""
    found, oldest, newest = (".".join(map(str, each)) for each in (version, OLDEST_PYTHON, NEWEST_PYTHON))
    return f"{program} is Python {found}, but Holdfast needs Python {oldest} to {newest}"


_problem = unsupported_python(sys.executable, sys.version_info[:2])
if _problem:
    sys.exit(
        f"{_problem}. Install a supported version and start the command with it, for example: python3.13 {sys.argv[0]}"
    )

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")
