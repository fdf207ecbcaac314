"""Runs a playbook, a line for each play, and says what failed where."""

import collections
import json
import os
import re
import time
from pathlib import Path

from . import failures, paths
from .paths import LAB
from .progress import Problem, Report, Step, last_lines

#: A task's failure stands there twice; the line with its host counts.
FAILED = re.compile(r"^(?:\[ERROR\]: (?!Task failed)|fatal: |failed: )(.*)")
WARNING = re.compile(r'"msg": ("WARNING: .*")')
RECAP = re.compile(r"^(\S+)\s+: ok=(\d+)\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)")

#: A folder that is not there, so that Ansible takes the collections of our own environment and not older ones of the user's.
COLLECTIONS = {"ANSIBLE_COLLECTIONS_PATH": f"{paths.ROOT}/collections"}


def ansible(program: str) -> Path:
    """One of Ansible's programs, of our own environment."""
    place = paths.VENV / "bin" / program
    if place.exists():
        return place
    if paths.INSTALLED:
        raise Problem(f"{place} is missing", "reinstall Holdfast with its dependencies (without --no-deps) in its own virtual environment")
    alone = "python3 -m venv .venv && .venv/bin/pip install --require-hashes -r requirements.txt"
    raise Problem("this checkout has no Python environment yet", f"sudo {LAB} creates it along with the lab. Without a lab: {alone}")


def playbook_environment() -> dict[str, str]:
    """Our own environment's Ansible first, no colour, whatever the user has set for Ansible elsewhere left out."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_") or name == "ANSIBLE_STRATEGY"}
    kept.pop("PYTHONDONTWRITEBYTECODE", None)  # .venv is compiled as it is used: with this each process would compile Ansible anew
    return {**kept, "PATH": f"{paths.VENV}/bin:{os.environ['PATH']}", "ANSIBLE_NOCOLOR": "1", "PYTHONUNBUFFERED": "1"}


def with_progress(log: Path) -> dict[str, str]:
    """Variables that make a runbook print a line for each phase, and write Ansible's output to `log`."""
    return {
        "ANSIBLE_STDOUT_CALLBACK": "holdfast_log",
        "HOLDFAST_LOG": str(log),
        "ANSIBLE_HOST_PATTERN_MISMATCH": "ignore",  # optional groups, such as name_servers
        "PYTHONUNBUFFERED": "1",  # or a pipe would hold back the confirmation prompt
    }


def said(failure: str) -> str:
    """What a failed task says: its message and the end of its error output, for that is where the reason stands."""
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
    """Reads a playbook's output line by line."""

    def __init__(self, step: Step) -> None:
        self.step = step
        self.play, self.play_started, self.task = "", time.monotonic(), ""
        self.errors: list[str] = []
        self.cause = ""  # of the task that fails next: with no_log Ansible says it only there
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
        elif match := WARNING.fullmatch(text.strip()):
            self.step.echo(json.loads(match[1]))
        elif match := RECAP.match(text):
            self.changed[match[1]] = int(match[3])
            if match[4] != "0" or match[5] != "0":
                self.failed.append(match[1])

    def _end_play(self) -> None:
        now = time.monotonic()
        if self.play and self.task:  # else it had no host, or nothing to do
            self.step.sub(self.play, now - self.play_started)
        self.play_started = now


def play(report: Report, step: Step, arguments: list[str], again: str, password: str = "", **options: object) -> str:
    """Run ansible-playbook with its output in the log; `password` is sudo's. `again` is what to type after a failure. Returns a note."""
    watcher = Watcher(step)
    command = [f"{paths.VENV}/bin/ansible-playbook", *arguments]
    if password:
        command.append("--become-password-file=-")
        options["stdin"], write = os.pipe()
        with open(write, "w") as given:
            given.write(password)
    code = report.stream(command, watcher.line, **options)
    if code != 0:
        where = f" on {', '.join(watcher.failed)}" if watcher.failed else ""
        name = next(paths.shown(Path(word)) for word in arguments if word.endswith(".yml"))
        if code < 0 or not watcher.errors:  # Ansible itself failed, not a task
            reason, cure = failures.explain(code, "\n".join(watcher.tail))
            raise Problem(f"{name} failed{where}: {reason}", cure, code=code)
        cure = f"fix the error above, then run {again} again"
        raise Problem(f"{name} failed{where}", cure, "\n".join(watcher.errors[-5:]), code)
    return f"changed={sum(watcher.changed.values())}"
