"""A test with a slow fixture, for test_stages.py."""

import time

import pytest


@pytest.fixture
def ready():
    time.sleep(0.2)


def test_slow(ready):
    time.sleep(0.2)
