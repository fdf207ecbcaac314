"""A pytest plugin that measures what each test costs, and selects tests by that. bin/test loads it."""

import json
import time
from pathlib import Path

import pytest
from holdfast_cli.dev import costs

SHARED_FIXTURES = pytest.StashKey[dict[str, float]]()
PHASES = pytest.StashKey[list[pytest.TestReport]]()


def pytest_addoption(parser):
    parser.addoption("--record", type=Path, metavar="FILE", help="append each test's cost and outcome to FILE")
    parser.addoption("--cheap", action="store_true", help="leave out the tests that are known to be costly")
    parser.addoption("--except-passed", type=Path, metavar="FILE", help="leave out the tests that passed in FILE")


def pytest_configure(config):
    config.stash[SHARED_FIXTURES] = {}


def pytest_collection_modifyitems(config, items):
    costly = costs.listed() if config.option.cheap else set()
    passed = costs.passed(config.option.except_passed) if config.option.except_passed else set()
    left_out = {item for item in items if costs.function_of(item.nodeid) in costly or item.nodeid in passed}
    config.hook.pytest_deselected(items=[item for item in items if item in left_out])
    items[:] = [item for item in items if item not in left_out]


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef, request):
    """Charge a shared fixture to every test that uses it, because any of them may be the only one that runs."""
    started = time.monotonic()
    try:
        return (yield)
    finally:
        if fixturedef.scope != "function":
            request.config.stash[SHARED_FIXTURES][fixturedef.argname] = time.monotonic() - started


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    phases = item.stash.setdefault(PHASES, [])
    phases.append(report)
    if call.when == "teardown" and item.config.option.record:
        shared = sum(item.config.stash[SHARED_FIXTURES].get(name, 0) for name in item.fixturenames)
        seconds = max(shared, sum(phase.duration for phase in phases))
        line = costs.Measured(item.nodeid, round(seconds, 3), all(phase.passed for phase in phases))
        with item.config.option.record.open("a") as file:
            file.write(json.dumps(line._asdict()) + "\n")
    return report


def pytest_sessionfinish(session, exitstatus):
    if session.config.option.except_passed and exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
        session.exitstatus = pytest.ExitCode.OK  # all of them have passed already
