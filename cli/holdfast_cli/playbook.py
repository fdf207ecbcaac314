"""Runs a playbook, prints a progress line for each play, and reports which tasks failed on which hosts."""

import collections
import json
import os
import re
import time
from collections.abc import Collection
from pathlib import Path

from holdfast_ops import failures, paths
from holdfast_ops.errors import Problem, last_lines

from . import ansible_warnings
from .progress import Report, Step

#: Ansible prints a task's failure twice. Match only the line that names the host.
FAILED = re.compile(r"^(?:\[ERROR\]: (?!Task failed)|fatal: |failed: )(.*)")
RECAP = re.compile(r"^(\S+)\s+: ok=(\d+)\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)")

#: A nonexistent directory, so that Ansible uses the collections in our virtual environment instead of the user's older
#: ones.
COLLECTIONS = {"ANSIBLE_COLLECTIONS_PATH": f"{paths.ROOT}/collections"}


def playbook_environment() -> dict[str, str]:
    """The environment for Ansible: our own version first on PATH, no color, and of the user's ANSIBLE_* variables only
    the strategy.
    """
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith("ANSIBLE_") or name == "ANSIBLE_STRATEGY"
    }
    kept.pop("PYTHONDONTWRITEBYTECODE", None)  # .venv is not precompiled, so every process would recompile Ansible
    return {**kept, "PATH": f"{paths.VENV}/bin:{os.environ['PATH']}", "ANSIBLE_NOCOLOR": "1", "PYTHONUNBUFFERED": "1"}


def with_progress(log: Path) -> dict[str, str]:
    """Variables that make a runbook print a line for each phase, and write Ansible's output to `log`."""
    return {
        "ANSIBLE_STDOUT_CALLBACK": "holdfast_log",
        "HOLDFAST_LOG": str(log),
        "ANSIBLE_HOST_PATTERN_MISMATCH": "ignore",  # optional groups, such as name_servers
        "PYTHONUNBUFFERED": "1",  # otherwise the confirmation prompt stays in the buffer when output is piped
    }


def said(failure: str) -> str:
    """Summarize a failed task's result: its message and the end of its error output, which usually has the reason."""
    host, arrow, result = failure.partition(" => ")
    try:
        fields = json.loads(result) if arrow else None
    except ValueError:
        fields = None
    if not isinstance(fields, dict):
        return failure[:400]
    output = last_lines(str(fields.get("stderr") or fields.get("stdout") or ""), 8)
    return f"{host} {str(fields.get('msg', ''))[:1500]}" + (f"\n{output}" if output else "")


class Watcher:
    """Reads a playbook's output line by line. Shows each warning once, unless it is in `warned`."""

    def __init__(self, step: Step, warned: Collection[str] = ()) -> None:
        self.step, self.warned = step, set(warned)
        self.play, self.play_started, self.task = "", time.monotonic(), ""
        self.errors: list[str] = []
        self.cause = ""  # from the error line before a failure; with no_log, Ansible gives the cause only there
        self.changed: dict[str, int] = {}
        self.failed: list[str] = []
        self.tail: collections.deque[str] = collections.deque(maxlen=20)

    def line(self, text: str) -> None:
        self.tail.append(text)
        if text.startswith(("PLAY [", "PLAY RECAP")):
            self._end_play()
            self.play, self.task = text[6 : text.rfind("]")] if text.startswith("PLAY [") else "", ""
        elif text.startswith(("TASK [", "RUNNING HANDLER [")):
            self.task = text[text.index("[") + 1 : text.rfind("]")]
            self.step.say(self.task)
        elif text.startswith("[ERROR]: Task failed: "):
            self.cause = text.removeprefix("[ERROR]: Task failed: ").strip()[:400]
        elif match := FAILED.match(text):
            hidden = self.cause if '{"censored": ' in text else ""
            self.errors.append(f"{self.task}: {said(match[1])}{hidden}")
        elif (warning := ansible_warnings.in_line(text)) and warning not in self.warned:
            self.warned.add(warning)
            self.step.echo(warning)
        elif match := RECAP.match(text):
            self.changed[match[1]] = int(match[3])
            if match[4] != "0" or match[5] != "0":
                self.failed.append(match[1])

    def _end_play(self) -> None:
        now = time.monotonic()
        if self.play and self.task:  # omit plays without hosts or tasks
            self.step.sub(self.play, now - self.play_started)
        self.play_started = now


def play(
    report: Report,
    step: Step,
    arguments: list[str],
    retry_command: str,
    password: str = "",
    warned: Collection[str] = (),
    **options: object,
) -> str:
    """Run ansible-playbook with its output in the log, and return a note for the progress line.

    `password` is the sudo password. `retry_command` is suggested after a failure. `warned` are warnings already shown.
    """
    watcher = Watcher(step, warned)
    command = [f"{paths.VENV}/bin/ansible-playbook", *arguments]
    if password:
        command.append("--become-password-file=-")
        options["stdin"], write = os.pipe()
        with open(write, "w") as pipe:
            pipe.write(password)
    code = report.stream(command, watcher.line, **options)
    if code != 0:
        where = f" on {', '.join(watcher.failed)}" if watcher.failed else ""
        name = next(paths.shown(Path(word)) for word in arguments if word.endswith(".yml"))
        if code < 0 or not watcher.errors:  # Ansible itself failed, not a task
            reason, fix = failures.explain(code, "\n".join(watcher.tail))
            raise Problem(f"{name} failed{where}: {reason}", fix, code=code)
        fix = f"fix the error above, then run {retry_command} again"
        raise Problem(f"{name} failed{where}", fix, "\n".join(watcher.errors[-5:]), code)
    return f"changed={sum(watcher.changed.values())}"
