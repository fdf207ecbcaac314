"""Fixtures that several of these test modules use."""

import pytest

from tests.repositories.operations_host import Operations


@pytest.fixture
def operations(tmp_path, monkeypatch):
    made = Operations(tmp_path, monkeypatch)
    with made.server():
        assert made.restic("init").returncode == 0
        yield made
