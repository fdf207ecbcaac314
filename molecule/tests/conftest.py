"""Fixtures and parameters for the tests on the lab."""

import functools
import subprocess

import pytest

from tests.support.lab.access import PORTS, Lab
from tests.support.lab.ports import open_registry


@pytest.fixture(scope="session")
def ssh_options() -> str:
    """Extra options for the tests' SSH connections. A scenario can override this fixture."""
    return ""


@pytest.fixture(scope="session")
def lab(ssh_options) -> Lab:
    return Lab(ssh_options)


@pytest.fixture(scope="module")
def registry(lab):
    with open_registry(lab) as address:
        yield address


@functools.cache
def _lab_at_collection() -> Lab | None:
    try:
        return Lab()
    except subprocess.CalledProcessError:
        return None


@pytest.fixture
def no_lab() -> None:
    pytest.fail("no lab was up when the tests were collected; sudo bin/lab creates one")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Parametrize `host_name` (all hosts), `serving_name` (the active region's hosts), `edge` (its edges) and `mode`
    (CP and AP).
    """
    later_marks = [pytest.mark.long] if metafunc.definition.get_closest_marker("first_is_enough") else []

    def each(argument: str, cases: dict[str, object]) -> None:
        if argument in metafunc.fixturenames:
            marked = [
                pytest.param(case, id=name, marks=later_marks if number else [])
                for number, (name, case) in enumerate(cases.items())
            ]
            metafunc.parametrize(argument, marked)

    if {"host_name", "serving_name", "edge"} & set(metafunc.fixturenames):
        if lab := _lab_at_collection():
            each("host_name", {name: name for name in sorted(lab.hosts)})
            each("serving_name", {name: name for name in lab.serving})
            each("edge", {edge["zone"]: edge for edge in lab.edges})
        else:
            metafunc.fixturenames.insert(0, "no_lab")
    each("mode", {mode: mode for mode in PORTS})
