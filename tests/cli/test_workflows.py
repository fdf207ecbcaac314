"""The GitHub Actions workflows: the project's own, and the example for upkeep."""

import json
import os
import subprocess

import pytest
import yaml
from holdfast_cli.dev import proofs, tests

from tests.support import ROOT
from tests.support.conda_forge import installed

WORKFLOW = ROOT / ".github/workflows/test.yml"
PROOFS = [[f"proofs {name}"] for name in proofs.GROUPS]


@pytest.mark.parametrize(
    ("event", "stages"), [("pull_request", [tests.FAST]), ("push", [tests.ALL]), ("schedule", PROOFS)]
)
def test_each_event_runs_its_stages(tmp_path, event, stages):
    script = yaml.safe_load(WORKFLOW.read_text())["jobs"]["choose"]["steps"][-1]["run"]
    env = os.environ | {"GITHUB_EVENT_NAME": event, "GITHUB_OUTPUT": str(tmp_path / "output")}
    subprocess.run(["bash", "-e", "-c", script], cwd=ROOT, env=env, check=True)
    jobs = json.loads((tmp_path / "output").read_text().removeprefix("arguments="))
    assert [tests.stages(job.split()) for job in jobs] == stages


@pytest.mark.long
def test_actionlint_accepts_the_workflows(tmp_path):
    program = installed("actionlint", tmp_path)
    subprocess.run([program, WORKFLOW, ROOT / "docs/examples/github-upkeep.yml"], check=True)
    (tmp_path / "broken.yml").write_text(WORKFLOW.read_text().replace("needs: choose", "needs: nothing"))
    assert subprocess.run([program, tmp_path / "broken.yml"], capture_output=True).returncode == 1
