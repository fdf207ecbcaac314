"""Restores backups beside a running region, and compares their keys with its own."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from tests.support.service.cluster import TOKENS, App
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import NAMES


def aside(east: Restorable, moment: float, names: tuple[str, ...] = NAMES) -> dict[str, Path]:
    """Restore into scratch directories without touching the nodes."""
    made = {n: east.root / f"{n}.{moment}" for n in names}
    for name, into in made.items():
        done = east.stores[name].restore(moment, into)
        assert done.code == 0, done.events
    return made


def extracts(east: Restorable, made: dict[str, Path], *wanted: str) -> list[Path]:
    files = []
    for name, directory in made.items():
        done = east.stores[name].run("extract", "--directory", directory, *wanted)
        assert done.code == 0, done.events
        files.append(directory.with_suffix(".jsonl"))
        files[-1].write_text("".join(json.dumps(e) + "\n" for e in done.events))
    return files


def beside(east: Restorable, app: App, files: list[Path], out: Path) -> list[dict[str, Any]]:
    token = east.root / "token"
    token.write_text(TOKENS["boss"])
    store = east.stores["db_g1"]
    about = ("--epoch", 1, "--region", "east", "--url", f"http://127.0.0.1:{app.port}", "--token-file", token)
    done = store.run("compare-keys", *files, "--out", out, *about)
    assert done.code == 0, done.events
    return done.events
