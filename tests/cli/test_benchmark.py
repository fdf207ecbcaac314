"""The playbook benchmark: its numbers and refusals. Needs no lab."""

import subprocess
import sys

import pytest
from holdfast_cli.dev import benchmark
from holdfast_cli.dev import benchmark_numbers as numbers

from tests.support.plays import run_play


def test_results_and_tasks_are_read_from_ansibles_output(tmp_path):
    task = {"name": "Twice", "ansible.builtin.debug": {"msg": "ok=100"}}
    tasks = [task, task | {"changed_when": True}, task | {"name": "Never", "when": False}]
    output = run_play(tmp_path, {"tasks": tasks}, hosts={"a": {}, "b": {}}).stdout
    assert numbers.task_results(output) == 6
    assert numbers.recap_total(output, "changed") == 2
    assert set(numbers.task_seconds(enumerate(output.splitlines()))) == {"Twice", numbers.OUTSIDE}


def test_a_task_lasts_until_the_next_banner():
    lines = [(1, "TASK [a] ***"), (2, "ok: [x]"), (4, "TASK [b] ***"), (9, "TASK [a] ***"), (16, "PLAY RECAP ***")]
    assert numbers.task_seconds(lines) == {numbers.OUTSIDE: 1, "a": 10, "b": 5}


def test_the_ratio_is_the_median_of_complete_pairs():
    old, new = numbers.Samples(), numbers.Samples()
    old.figures.update(site=[100, 200, 400, 900], verify=[5])
    new.figures.update(site=[90, 80, 200])
    rows = [line.split() for line in numbers.ratios(old, new).splitlines()[1:]]
    assert rows == [["site", "200.0", "90.0", "0.50", "0.90", "0.40", "0.50"]]


def test_memory_includes_child_processes():
    program = "data = b'x' * 100 * 2**20; print(flush=True); open(0).read()"
    command = ["sh", "-c", '"$@"; exit', "sh", sys.executable, "-c", program]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        shell.stdout.readline()
        assert 100 < numbers.memory_mib(shell.pid) < 200


@pytest.mark.parametrize("given", ["HEAD no-such-commit", "HEAD HEAD --pairs 0", "HEAD HEAD --rows nothing"])
def test_wrong_arguments_are_refused(given):
    with pytest.raises(SystemExit, match="2"):
        benchmark.arguments(given.split())
