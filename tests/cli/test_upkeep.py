"""`holdfast-deploy upkeep`: the order of its steps and its exit codes.

The proof group `upkeep` runs the steps on hosts.
"""

import signal
import subprocess
import sys

import pytest
from holdfast_cli.deploy import upkeep

from tests.support import ROOT
from tests.support.stubs import Exec, Stub
from tests.support.typed_commands import problem

ORDER = ["health", "images", "run", "site", "prune_images", "verify", "monitoring"]


def start(place, failing, failure="exit 2"):
    """Run upkeep with a stub for its steps. The step `failing` ends with the shell command `failure`."""

    def step(call):
        ending = failure if call.args[0] == failing else "true"
        return Exec(["sh", "-c", f'! read -r _ && echo ran "$0" && {ending}', call.args[0]])  # stdin must be empty

    Stub(place / "step", {"* -i prod": step})
    program = f"from holdfast_cli.deploy import main; main.paths.DEPLOY = '{place}/step'; raise SystemExit(main.main())"
    command = [sys.executable, "-c", program, "upkeep", "-i", "prod"]
    return subprocess.Popen(command, cwd=ROOT / "cli", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@pytest.mark.parametrize(
    ("failing", "code"), [("health", 3), ("images", 4), ("run", 5), ("site", 6), ("verify", 7), (None, 0)]
)
def test_upkeep_stops_at_the_first_failure(tmp_path, failing, code):
    process = start(tmp_path, failing)
    output, _ = process.communicate("yes\n")
    assert process.returncode == code
    assert [line[4:] for line in output.splitlines() if line.startswith("ran ")] == ORDER[
        : ORDER.index(failing) + 1 if failing else None
    ]


def test_sigterm_ends_the_running_step_and_starts_no_other(tmp_path):
    process = start(tmp_path, "images", "exec sleep 600")
    assert "ran images\n" in process.stdout
    process.terminate()
    assert "ran " not in process.communicate(timeout=60)[0] and process.returncode == 128 + signal.SIGTERM


def test_every_step_exists():
    for step in upkeep.STEPS:
        name = step.command[: 2 if step.command[0] == "run" else 1]
        assert problem(" ".join(["holdfast-deploy", *name, "-i prod", *step.command[len(name) :]])) == ""
