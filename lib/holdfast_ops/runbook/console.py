"""A runbook's terminal output.

Progress is shown only if Ansible's own output goes to a log; the summary is always shown.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import sys
import threading
import time
from typing import Any

from ansible import constants
from holdfast.evidence.record_json import PhaseRecord

from . import summary

#: Without a terminal, as in CI, the status is printed after this long without output.
QUIET_SECONDS = 15.0


def _value(value: Any) -> str:
    return f"({_fields(value)})" if isinstance(value, dict) else json.dumps(value, ensure_ascii=False, default=str)


def _fields(fields: dict[str, Any]) -> str:
    """A mapping as one line, headed by its event name if it has one.

    Values stay quoted: a user's key may contain a comma.
    """
    pairs = [
        f"{str(name).replace('_', ' ')} {_value(value)}"
        for name, value in fields.items()
        if name != "event" and value != []
    ]
    title = str(fields.get("event", "")).replace("_", " ").capitalize()
    return ": ".join(filter(None, [title, ", ".join(pairs)]))


def lines(value: Any) -> list[str]:
    """A task's message as text, whatever its type. Control characters are escaped: messages quote users' keys."""
    if isinstance(value, list):
        return [line for item in value for line in lines(item)]
    if isinstance(value, str) and value.startswith('{"event":'):  # a line from one of the service's commands
        with contextlib.suppress(ValueError):
            value = json.loads(value)
    if isinstance(value, dict):
        value = _fields(value)
    return [
        "".join(char if char.isprintable() else ascii(char)[1:-1] for char in line)
        for line in str(value).rstrip().split("\n")
    ]


class Console:
    """Prints progress.

    It ignores a closed pipe or lost terminal, because the gate and the rollback must not fail on output.
    """

    def __init__(self, display: Any) -> None:
        self._display, self._previous = display, ""
        self.log = os.environ.get("HOLDFAST_LOG", "")
        self._live = bool(self.log) and sys.stdout.isatty()
        # Another stdout callback may print JSON or XML, which a summary on stdout would corrupt.
        self._stderr = constants.DEFAULT_STDOUT_CALLBACK.rpartition(".")[2] not in ("default", "holdfast_log")
        self._status = ("", "", 0.0)
        self._printed_at = time.monotonic()
        self._lock = threading.RLock()
        if self.log:
            threading.Thread(target=self._tick, daemon=True).start()

    def status(self, title: str = "", task: str = "", since: float | None = None) -> None:
        """Set the status line. An empty title hides it, for example during a prompt."""
        with self._lock:
            self._status = (title, task, since or time.monotonic())
            self._show_status()

    def _tick(self) -> None:
        """Refresh the status line every second, because Ansible sends no events while a task runs."""
        while True:
            time.sleep(1)
            with self._lock:
                if self._status[0]:
                    self._show_status()

    def _show_status(self) -> None:
        title, task, since = self._status
        text = title and lines(f"{title} ... {time.monotonic() - since:.0f} s  {task}")[0]
        if self._live:
            self._write(f"\033[K{text[: shutil.get_terminal_size().columns - 1]}\r")
        elif self.log and text and time.monotonic() - self._printed_at >= QUIET_SECONDS:
            self._write(f"    {text}\n")
            self._printed_at = time.monotonic()

    def _write(self, text: str) -> None:
        """Write to stdout's file descriptor directly, so that a worker forked meanwhile cannot inherit sys.stdout's
        lock while held.
        """
        with contextlib.suppress(OSError):
            os.write(sys.stdout.fileno(), text.encode(errors="replace"))

    def say_from_signal_handler(self, text: str) -> None:
        """Unlike `say`, this is safe while the main thread is printing."""
        with contextlib.suppress(OSError):
            os.write(2, f"\n{text}\n".encode())

    def warning(self, text: str) -> None:
        with contextlib.suppress(OSError):
            self._display.warning(text)

    def progress(self, text: str) -> None:
        if self.log:
            self.say(text)

    def phase(self, report: PhaseRecord) -> None:
        result = "FAILED" if report["result"] == "failed" else report["result"]
        self.progress(f"{report['number']} {report['title']:<20} {result:<11} {report['seconds']:6.1f} s")

    def message(self, host: str, message: Any) -> None:
        """Print a task's message. `host` is empty if the task ran once for all hosts."""
        text = "\n".join(f"    {host and f'{host}: '}{line}" for line in lines(message))
        if text != self._previous:  # a role that runs in two plays gives its advice twice
            self.progress(text)
        self._previous = text

    def summary(self, rows: list[summary.Row], failure: list[summary.Row]) -> None:
        self.status()
        if rows := rows + ([("Log", self.log)] if self.log else []):
            self.say("\n" + summary.text(rows))
        if failure:
            self.say("\n" + summary.text(failure), color="red")

    def say(self, text: str, color: str | None = None) -> None:
        with self._lock, contextlib.suppress(OSError):
            if self._live:
                self._write("\033[K")
            self._printed_at = time.monotonic()
            self._display.display(text, color=color, stderr=self._stderr)
            sys.stdout.flush()
