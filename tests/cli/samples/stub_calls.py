"""Tests that ignore a stub's exit code. test_stubs.py runs them, and expects only the last one to pass."""

import subprocess

import pytest

from tests.support.stubs import Stub


@pytest.fixture
def docker(tmp_path):
    return Stub(tmp_path / "docker", {"ps": "", "logs": lambda call: call.args[1]}).path


def test_undeclared(docker):
    subprocess.run([docker, "ps", "--all"])


def test_broken_rule(docker):
    subprocess.run([docker, "logs"])


def test_undeclared_in_teardown(docker, request):
    request.addfinalizer(lambda: subprocess.run([docker, "rm"]))


def test_declared(docker):
    subprocess.run([docker, "ps"])
