"""A pytest plugin that gives the markers `long` and `root` their effect."""

import os

import pytest


def pytest_configure(config: pytest.Config) -> None:
    """Plain `pytest` leaves out the long tests. With a path, it runs all of that path's tests."""
    if not config.option.file_or_dir and not config.option.markexpr:
        config.option.markexpr = "not long"


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    if os.geteuid() != 0:
        for item in items:
            if item.get_closest_marker("root"):
                item.add_marker(pytest.mark.skip(reason="needs root; sudo bin/test runs this test"))
