"""Fixtures that several of these test modules use."""

import signal
from collections.abc import Iterator

import pytest

from tests.roles.logs.log_chain import Chain, Processes


@pytest.fixture
def processes(tmp_path) -> Iterator[Processes]:
    made = Processes(tmp_path)
    yield made
    for name in list(made.running):
        made.end(name, signal.SIGKILL)


@pytest.fixture
def chain(tmp_path, processes) -> Chain:
    return Chain(tmp_path, processes)
