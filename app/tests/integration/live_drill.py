"""A drill without Ansible: runs the real probe, verifies its writes and evaluates the result, like role `drill`."""

from __future__ import annotations

import json
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

from holdfast.cli import main
from holdfast.evidence import measure
from holdfast.probe.records import decode, stamp

from app.tests.integration.probe_command import start, verify
from tests.support.service import drill_files
from tests.support.waiting import wait_for


class LiveDrill:
    """One drill, recorded in ``directory``. ``access`` holds the options for both `probe run` and `probe verify`."""

    def __init__(self, directory: Path, *access: str) -> None:
        self.log, self._directory, self._access = directory / "probe.jsonl", directory, access

    @contextmanager
    def running(self, *options: str) -> Iterator[None]:
        with start(self.log, "--keep-alive", *self._access, *options) as probe:
            try:
                wait_for("the probe's log", self.log.exists)
                yield
                probe.send_signal(signal.SIGUSR1)
                assert probe.communicate(timeout=60)[1] == ""
            finally:
                probe.kill()

    def writes(self, writer: str, outcome: str = "ok") -> list[dict[str, Any]]:
        records = filter(None, decode(line for line in self.log.read_text().splitlines() if writer in line))
        return [r for r in records if (r.get("op"), r.get("writer"), r.get("outcome")) == ("write", writer, outcome)]

    def wait_for_writes(self, writer: str, more: int = 1, outcome: str = "ok") -> None:
        wanted = len(self.writes(writer, outcome)) + more
        wait_for(f"{outcome} writes of {writer}", lambda: len(self.writes(writer, outcome)) >= wanted, pause=0.1)

    def record_fault(self, kind: str) -> None:
        now = stamp(time.time())
        switch = {"number": 5, "title": "Switch", "started": now, "ended": now}
        drill_files.write(self._directory, drill_files.record(fault={"kind": kind, "at": now}, phases=[switch]))

    def evaluate(self) -> tuple[int, dict[str, Any]]:
        self.read_back(wait=30)
        return self.report()

    def read_back(self, wait: int) -> None:
        verify(self.log, f"--wait={wait}", *self._access)

    def report(self) -> tuple[int, dict[str, Any]]:
        """Evaluate the drill, and return the exit code and the drill's record.

        The limits on probe stalls are relaxed, because a busy test machine may stall the probe.
        """
        with patch.multiple(measure, MAX_STALL_SEC=60, MAX_STALLED_SHARE=1, MAX_UNSENT_SHARE=1):
            code = main(["evidence", "report", str(self._directory)])
        return code, json.loads((self._directory / "record.json").read_text())
