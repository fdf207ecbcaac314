"""Reads a log that another process is still writing."""

from pathlib import Path


def complete_lines(path: Path) -> list[str]:
    """The lines that end in a newline. A write is not atomic: a reader can see it up to a page boundary."""
    return [line.decode() for line in path.read_bytes().split(b"\n")[:-1]]
