"""A pytest plugin for `bin/test coverage`: also measures subprocesses that a test gives an environment of their own."""

import os
import subprocess


def pytest_configure() -> None:
    start = subprocess.Popen.__init__
    variables = {"COVERAGE_PROCESS_START": os.environ["COVERAGE_PROCESS_START"]}

    def start_measured(self, *arguments, env=None, **options) -> None:
        start(self, *arguments, env=None if env is None else {**env, **variables}, **options)

    subprocess.Popen.__init__ = start_measured
