"""Finds the programs of Holdfast's Python environment."""

from pathlib import Path

from . import paths
from .errors import Problem
from .paths import LAB


def ansible(program: str) -> Path:
    """The path of a program in our virtual environment. Raises Problem if it is missing."""
    path = paths.VENV / "bin" / program
    if path.exists():
        return path
    if paths.INSTALLED:
        raise Problem(
            f"{path} is missing",
            "reinstall Holdfast with its dependencies (without --no-deps) in its own virtual environment",
        )
    alone = "python3 -m venv .venv && .venv/bin/pip install --require-hashes -r requirements.txt"
    raise Problem(
        "this checkout has no Python environment yet",
        f"sudo {LAB} creates it along with the lab. Without a lab: {alone}",
    )
