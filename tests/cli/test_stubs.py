"""The stubs that stand in for `docker` and other programs in tests."""

import os
import re
import subprocess
import sys
import threading

from tests.support import ROOT
from tests.support.stubs import Exec, Reply, Stub


def run(stub, *arguments, **options):
    done = subprocess.run([stub.path, *arguments], capture_output=True, text=True, **options)
    return done.returncode, done.stdout, done.stderr


def test_the_first_rule_with_an_answer_wins_and_calls_are_recorded(tmp_path):
    docker = Stub(tmp_path / "docker", {"*": lambda _: None, "stop a*": Reply("out", "error\n", 3), "stop *": ""})
    with docker.override({"stop *": "busy"}):
        assert run(docker, "stop", "a") == (0, "busy\n", "")
    assert run(docker, "stop", "a") == (3, "out\n", "error\n")
    assert run(docker, "stop", "b\n'ü'", "", env={"HOST": "a1"}) == (0, "", "")
    assert docker.called("* a") == ["stop a"] * 2
    assert (docker.calls[-1].args, docker.calls[-1].env["HOST"]) == (["stop", "b\n'ü'", ""], "a1")


def test_a_real_command_gets_the_streams_and_sets_the_exit_code(tmp_path):
    docker = Stub(tmp_path / "docker", {"exec db *": lambda call: Exec(call.after("db"), CODE="4")})
    assert run(docker, "exec", "db", "sh", "-c", "cat; yes | true; exit $CODE", input="in") == (4, "in", "")


def test_calls_are_answered_concurrently(tmp_path):
    both = threading.Barrier(2, timeout=60)
    docker = Stub(tmp_path / "docker", {"wait": lambda _: Reply(code=both.wait())})
    processes = [subprocess.Popen([docker.path, "wait"]) for _ in range(2)]
    assert {process.wait() for process in processes} == {0, 1}


def test_an_undeclared_call_fails_its_test_even_if_the_exit_code_is_ignored(tmp_path):
    command = [sys.executable, "-m", "pytest", "-pno:cacheprovider", f"--basetemp={tmp_path}"]
    command.append("tests/cli/samples/stub_calls.py")
    env = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
    done = subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True)
    failed = re.findall(r"(?m)^ERROR \S+::test_(\w+)", done.stdout)
    assert (done.returncode, failed) == (1, ["undeclared", "broken_rule", "undeclared_in_teardown"]), done
    assert "docker ps --all" in done.stdout and "IndexError" in done.stdout
