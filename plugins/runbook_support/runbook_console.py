"""What an operator sees of a run. Progress is shown only while Ansible's own output goes to a log; the summary always is."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import sys
from typing import Any

from ansible import constants
from holdfast_cli import summary


def lines(value: Any) -> list[str]:
    """A task's message as text, whatever its type. Control characters are escaped: messages quote users' keys."""
    if isinstance(value, list):
        return [line for item in value for line in lines(item)]
    if isinstance(value, dict):
        value = json.dumps(value, ensure_ascii=False, default=str)
    return ["".join(char if char.isprintable() else ascii(char)[1:-1] for char in line) for line in str(value).rstrip().split("\n")]


class Console:
    """A closed pipe or a lost terminal raises nothing here: the gate and the rollback call these methods."""

    def __init__(self, display: Any) -> None:
        self._display, self._previous = display, ""
        self.log = os.environ.get("HOLDFAST_LOG", "")
        self._live = bool(self.log) and sys.stdout.isatty()
        # Another stdout callback may print JSON or XML, which a summary on stdout would corrupt.
        self._stderr = constants.DEFAULT_STDOUT_CALLBACK.rpartition(".")[2] not in ("default", "holdfast_log")

    def status(self, text: str = "") -> None:
        """A line that the next output replaces; on a terminal only."""
        if self._live:
            with contextlib.suppress(OSError):
                print(f"\033[K{lines(text)[0][: shutil.get_terminal_size().columns - 1]}", end="\r", flush=True)

    def progress(self, text: str) -> None:
        if self.log:
            self.say(text)

    def phase(self, report: dict[str, Any]) -> None:
        result = "FAILED" if report["result"] == "failed" else report["result"]
        self.progress(f"{report['number']} {report['title']:<20} {result:<11} {report['seconds']:6.1f} s")

    def message(self, host: str, message: Any) -> None:
        """`host` is empty if the task ran once for all hosts."""
        text = "\n".join(f"    {host and f'{host}: '}{line}" for line in lines(message))
        if text != self._previous:  # a role that runs in two plays gives its advice twice
            self.progress(text)
        self._previous = text

    def summary(self, rows: list[summary.Row], failure: list[summary.Row]) -> None:
        if rows := rows + ([("Log", self.log)] if self.log else []):
            self.say("\n" + summary.text(rows))
        if failure:
            self.say("\n" + summary.text(failure), color="red")

    def say(self, text: str, color: str | None = None) -> None:
        self.status()
        with contextlib.suppress(OSError):
            self._display.display(text, color=color, stderr=self._stderr)
            sys.stdout.flush()
