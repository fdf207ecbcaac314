"""Explains a failed phase: the cause, the state that the run leaves behind, and the next command."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import re
import shlex
import sys
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from .console import lines
from .summary import Row

#: Actions whose message is written for the operator, and gives both cause and fix.
CHECKS = re.compile(r"(ansible\.builtin\.)?(assert|fail)")
CREDENTIAL = re.compile(r"""(pass(word|phrase)?|secret|token|_key)\w*["']?\s*[=:]""", re.IGNORECASE)
UNCHANGED = "Nothing was changed."
LONGEST, OUTPUT_LINES = 1500, 5


@dataclasses.dataclass(frozen=True)
class Failure:
    """A task that failed on a host, or could not reach it."""

    task: str
    #: The message may contain users' keys, so it is shown but not recorded.
    message: str
    is_check: bool
    #: Whether the task ran once for all hosts. If so, the reported cause does not name the host.
    once: bool

    @classmethod
    def of(cls, result: Any) -> Failure:
        task = result._task
        items = [item for item in result._result.get("results") or [] if isinstance(item, dict) and item.get("failed")]
        fields = (items or [result._result])[0]
        is_check = bool(CHECKS.fullmatch(task.action)) and "msg" in fields
        output = str(fields.get("stderr") or fields.get("stdout") or "").strip().split("\n")[-OUTPUT_LINES:]
        parts = lines([fields.get("msg") or fields.get("censored") or "", *map(_readable, output)])
        message = "\n".join(filter(None, parts))
        return cls(str(task.name or task.get_name()), message[:LONGEST], is_check, bool(task.run_once))


def _readable(line: str) -> Any:
    """Extract the explanatory fields from a JSON line of the service's commands. Other lines are returned unchanged."""
    with contextlib.suppress(ValueError, AttributeError):
        fields = json.loads(line)
        return [fields[name] for name in ("reasons", "why", "cure") if fields.get(name)] or line
    return line


@dataclasses.dataclass(frozen=True)
class Stop:
    """A failed play. `failures` holds each host's last failure, which is that of the rescue if there was one."""

    title: str
    number: int | None
    failures: dict[str, Failure]
    lost: bool
    next_step: str

    @property
    def task(self) -> str | None:
        return next((failure.task for failure in self.failures.values()), None)

    def _cause(self) -> str:
        hosts = ", ".join(self.failures) or "a host"
        return f"The run ended in {self.title}, as {hosts} " + (
            "did not answer." if self.lost else f"failed at '{self.task}'."
        )

    def _next(self) -> str:
        return (
            f"{'Restore SSH access' if self.lost else 'Fix the cause'}, "
            f"then {self.next_step or 'run the same command again'}."
        )

    def recorded(self, state: str) -> str:
        return f"{self._cause()} {state} {self._next()}"

    def shown(self, state: str) -> list[Row]:
        first = next(iter(self.failures.values()), None)
        if first and first.is_check and not self.lost:
            where = "" if first.once else f", on {', '.join(self.failures)}"
            cause = (
                f"The run ended in {self.title}{where}: "
                f"{first.message}{'' if first.message.endswith(('.', '?', '!')) else '.'}"
            )
            if state != UNCHANGED:  # a check cannot know about a drill's fault
                cause = cause.replace(f" {UNCHANGED}", "")
            # Do not suggest repeating the same command: a failed check's message may ask for other arguments.
            return [
                ("Cause", cause if state in cause else f"{cause} {state}"),
                *([("Next", self._next())] if self.next_step else []),
            ]
        cause = f"{self._cause()} {state}\n{first.message if first else ''}".rstrip()
        return [("Cause", cause), ("Next", self._next() + ("" if self.next_step else same_command()))]


def same_command() -> str:
    """This run's command on a line of its own; nothing if it carries a credential, because output ends up in CI logs
    and tickets.
    """
    command = os.environ.get("HOLDFAST_COMMAND") or shlex.join(sys.argv)
    return "" if CREDENTIAL.search(command) else f"\n{command}"


def state(phase: int | None, switch_started: bool, rolled_back: bool) -> str:
    """Describe the state that the run leaves behind.

    `switch_started`: phase 5 Switch has changed something, or may have.
    """
    if switch_started:
        return "The switch (phase 5) had begun, so it was not rolled back."
    if rolled_back:
        return "The run's changes were rolled back."
    return UNCHANGED if (phase or 0) < 4 else "Nothing was switched."


def next_step(play: Any) -> str:
    """The play's `next_step` variable, which says how to continue when repeating the same command would be wrong."""
    template = play.vars.get("next_step", "")
    with contextlib.suppress(AnsibleError):
        return str(
            Templar(play._loader, variables=play._variable_manager.get_vars(play=play)).template(template)
        ).rstrip(". ")
    return ""
