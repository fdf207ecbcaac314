"""Writes files for node_exporter's textfile collector.

A role whose script imports this module installs it in the script's directory.
"""

import os
from pathlib import Path

ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})


def header(name: str, description: str) -> str:
    return f"# HELP {name} {description}\n# TYPE {name} gauge\n"


def sample(name: str, value: float, /, **labels: object) -> str:
    """One line of a metric, with the value rounded to a whole number."""
    pairs = ",".join(f'{label}="{str(text).translate(ESCAPES)}"' for label, text in labels.items())
    return f"{name}{{{pairs}}} {value:.0f}\n" if pairs else f"{name} {value:.0f}\n"


def write(path: Path, text: str, *, sync: bool = True) -> None:
    """Replaces the file atomically, and makes it world-readable.

    Allows one writer at a time. On OSError, the old file is kept.

    Without `sync`, a power cut may leave the file empty. That suits a daemon that rewrites it often.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f".{path.name}.new")  # the collector reads only *.prom
    try:
        with draft.open("w", encoding="utf-8") as file:
            os.fchmod(file.fileno(), 0o644)
            file.write(text)
            file.flush()
            if sync:
                os.fsync(file.fileno())
        draft.replace(path)
    except OSError:
        draft.unlink(missing_ok=True)
        raise
