"""The wheel, installed on the newest supported Python with its ansible-core, deploys a lab and passes a failover
drill.
"""

import json
import re
import shutil
import subprocess
import sys
import tomllib

import pytest

from tests.support import ROOT
from tests.support.conda_forge import install
from tests.support.lab.clients import USERS_ENVIRONMENT

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
PYTHON = f"3.{int(re.search(r'<3[.]([0-9]+)', PROJECT['requires-python'])[1]) - 1}"
CORE = max(re.findall(r"ansible-core==([\d.]+)", " ".join(PROJECT["dependencies"])))


def run(*command, **options) -> str:
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, **{"env": USERS_ENVIRONMENT} | options
    )
    print(done.stdout)
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-2000:]
    return done.stdout


@pytest.fixture
def installed(tmp_path):
    """The bin folder of an environment that has only the wheel and its dependencies."""
    python = shutil.which(f"python{PYTHON}") or install("python", tmp_path, PYTHON)
    run(
        sys.executable,
        "-m",
        "pip",
        "wheel",
        "--quiet",
        "--no-deps",
        "--no-build-isolation",
        "--wheel-dir",
        tmp_path,
        ROOT,
    )
    run(python, "-m", "venv", tmp_path / "venv")
    run(tmp_path / "venv/bin/pip", "install", "--quiet", "--no-compile", *tmp_path.glob("*.whl"))
    return tmp_path / "venv/bin"


def test_wheel_deploys_and_fails_over_on_the_newest_python(installed, tmp_path):
    assert f"[core {CORE}]" in run(installed / "ansible", "--version")
    run(ROOT / "bin/lab", "down")
    lab = (installed / "holdfast-deploy", "lab")
    outside = {"cwd": tmp_path, "env": USERS_ENVIRONMENT | {"HOLDFAST_LAB_STATE": str(tmp_path / "state")}}
    try:
        run(*lab, **outside)
        run(*lab, "drill", **outside)
        assert re.search(r"site\.yml +changed=0 ", run(*lab, **outside))
        records = [json.loads(file.read_text()) for file in sorted((tmp_path / "state").rglob("record.json"))]
    finally:
        run(*lab, "down", **outside)
    assert [(one["runbook"], one["drill"], one["verdict"]) for one in records] == [
        ("dr_failover", True, "passed"),
        ("dr_failback", True, "passed"),
    ]
