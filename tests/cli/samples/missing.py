"""Tests that need programs. test_missing_programs.py runs them with an empty PATH."""

import subprocess

import pytest

from tests.support.missing_programs import require


@pytest.fixture(scope="module")
def server():
    subprocess.run(["redis-server"])


def test_fixture(server):
    pass


def test_cached_fixture(server):
    pass


def test_direct():
    subprocess.run(["haproxy"])


def test_declared():
    require("gdnsd")


def test_typo():
    subprocess.run(["haprxy"])


def test_own_file(tmp_path):
    (tmp_path / "restic").read_text()
