"""Helpers that run `holdfast region compare` and `holdfast region replay` as an operator would."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from tests.support.service.cluster import TOKENS, App, program
from tests.support.service.two_regions import Region, Regions

SOURCE = Path(__file__).resolve().parents[2] / "src"


def compare(region: Region, out: Path, *more: str) -> tuple[int, dict[str, Any], list[dict[str, Any]]]:
    code, result, stderr = region.region("compare", "--out", str(out), *more)
    lines = [json.loads(text) for text in out.read_text().splitlines()] if out.exists() else []
    assert code in (0, 3, 4), stderr
    assert lines[-1]["type"] == "summary"
    assert lines[-1]["lines"] == len(lines) - 1
    return code, result, lines[:-1]


def replay(
    file: Path, *more: str, token: str = "boss", launch: tuple[str, ...] | None = None, **urls: App
) -> tuple[int, dict[str, Any], str]:
    secret = file.parent / f"token-{token}"
    secret.write_text(TOKENS.get(token, token) + "\n")
    given = [word for mode, app in urls.items() for word in (f"--url-{mode}", f"http://127.0.0.1:{app.port}")]
    command = [
        *program(launch),
        "region",
        "replay",
        str(file),
        "--token-file",
        str(secret),
    ]
    env = {"PATH": os.environ["PATH"], "PYTHONPATH": str(SOURCE)}
    done = subprocess.run([*command, *given, *more], env=env, capture_output=True, text=True, timeout=60)
    assert done.returncode != 1, done.stderr
    return done.returncode, json.loads(done.stdout) if done.stdout else {}, done.stderr


def cut(regions: Regions) -> None:
    regions.in_step()
    for cable in regions.cables.values():
        cable.cut = True


def write(app: App, *keys: str, value: str) -> None:
    for key in keys:
        assert app.write(key, value).status == 200
