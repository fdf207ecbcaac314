"""Fake executables, and the check that a command succeeded."""

from pathlib import Path


def write_program(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)
