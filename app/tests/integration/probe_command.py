"""Runs `holdfast probe` and reads its log."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from tests.support.service.cluster import SRC, TOKENS, App

COMMAND = [sys.executable, "-m", "holdfast", "probe"]
ENV = {"PATH": os.environ["PATH"], "PYTHONPATH": str(SRC)}


def start(out: Path, *arguments: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [*COMMAND, "run", "--out", str(out), *arguments],
        env=ENV,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )


def run(out: Path, *arguments: str) -> dict[str, Any]:
    process = start(out, *arguments)
    text, err = process.communicate(timeout=120)
    assert process.returncode == 0, err
    return json.loads(text)


def verify(out: Path, *arguments: str, code: int = 0) -> dict[str, Any]:
    done = subprocess.run(
        [*COMMAND, "verify", str(out), "--pause", "0.1", "--rate", "1000", *arguments],
        env=ENV,
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert done.returncode == code, done.stderr
    return json.loads(done.stdout)


def report(out: Path, *arguments: str) -> dict[str, Any]:
    done = subprocess.run([*COMMAND, "report", str(out), "--json", *arguments], env=ENV, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def lines(out: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in out.read_text().splitlines()]


def target(zone: str, mode: str, app: App) -> list[str]:
    return ["--target", f"{zone}/{mode}=http://127.0.0.1:{app.port}"]


def token(tmp_path: Path, name: str = "boss") -> list[str]:
    path = tmp_path / f"{name}.token"
    path.write_text(TOKENS[name] + "\n")
    return ["--token-file", str(path)]
