"""A pytest plugin for tests that continue from each other: a later run can skip those that have passed."""

from pathlib import Path

import pytest


class Resumable:
    """Records the passed tests in `file`. They count only for a run with the same `conditions`."""

    def __init__(self, file: Path, conditions: str, resume: bool) -> None:
        self.file, self.conditions = file, conditions
        recorded, *passed = file.read_text().split("\n") if resume and file.exists() else [""]
        self.passed = passed if recorded == conditions else []
        self.incomplete: set[str] = set()

    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid in self.passed])
        items[:] = [item for item in items if item.nodeid not in self.passed]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self.incomplete.add(report.nodeid)
        if report.when == "teardown" and report.nodeid not in self.incomplete:
            self.passed.append(report.nodeid)
            if self.file.parent.exists():
                self.file.write_text("\n".join([self.conditions, *self.passed]))
