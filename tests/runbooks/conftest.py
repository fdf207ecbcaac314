"""Fixtures that several of these test modules use."""

import pytest

from tests.support.service.two_regions import Regions


@pytest.fixture
def regions(tmp_path):
    with Regions(tmp_path) as made:
        yield made
