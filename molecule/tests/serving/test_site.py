"""site.yml on a deployed lab: idempotence, check mode and the number of task results."""

import re
import subprocess
import time

import pytest
from holdfast_cli.dev.benchmark_numbers import task_results

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, play
from tests.support.lab.machine_speed import yardstick

#: The task results of `second_run`, including skipped ones.
TASK_RESULTS = 715


@pytest.mark.long
def test_lab_command_on_a_lab_that_is_up_changes_nothing(lab):
    """The better of two runs must also take under 90 s, or under 50 times the current `yardstick()`.

    On the reference machine, 90 s is 39 yardsticks and times vary by a third. The relative limit allows for slower
    machines.
    """
    runs, before = [], yardstick()
    for _ in range(2):
        started = time.monotonic()
        done = subprocess.run([ROOT / "bin" / "lab"], cwd=ROOT, env=USERS_ENVIRONMENT, capture_output=True, text=True)
        seconds, after = time.monotonic() - started, yardstick()
        assert done.returncode == 0, done.stdout[-3000:]
        assert "changed=0" in done.stdout
        runs.append((seconds / ((before + after) / 2), seconds))
        before = after
        if seconds < 90 or runs[-1][0] < 50:
            break
    print(
        "bin/lab on a lab that is up:", ", ".join(f"{seconds:.0f} s, {ratio:.1f} yardsticks" for ratio, seconds in runs)
    )
    assert min(seconds for _, seconds in runs) < 90 or min(runs)[0] < 50, runs


@pytest.mark.long
def test_check_mode_works_and_finds_nothing_to_change(lab):
    """Checks only one zone and the operations host, which together use every role."""
    done = play("playbooks/site.yml", "--check", "--diff", "--limit", "lab-c1,lab-ops1")
    assert done.returncode == 0, done.stdout[-4000:]
    assert re.findall(r"^lab-\S+ .*changed=(\d+)", done.stdout, re.MULTILINE) == ["0", "0"], done.stdout[-4000:]


def test_a_second_run_changes_nothing(second_run):
    assert second_run.returncode == 0, second_run.stdout[-4000:]
    assert re.findall(r"^lab-\S+ .*changed=(\d+)", second_run.stdout, re.MULTILINE) == ["0", "0"], second_run.stdout[
        -4000:
    ]


def test_the_task_results_of_a_second_run_stay_within_a_tenth(second_run):
    """Each result costs time, and their number does not depend on the machine.

    If it has grown, combine tasks, for example with host_files. If it has shrunk, lower TASK_RESULTS.
    """
    assert task_results(second_run.stdout) == pytest.approx(TASK_RESULTS, rel=0.1)
