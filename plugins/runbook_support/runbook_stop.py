"""What is said when a phase of a runbook was not passed, and how what the run changed is taken back."""

from __future__ import annotations

import contextlib
import dataclasses
import re
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

#: Tasks whose message is a whole answer: the cause, and the cure.
ANSWERS = re.compile(r"(ansible\.builtin\.)?(assert|fail)")
LONGEST = 1500


@dataclasses.dataclass(frozen=True)
class Failure:
    """A task that failed on a host, or that did not reach it."""

    task: str
    #: What it says, if that names cause and cure. May name users' keys, so it is shown and not kept.
    answer: str
    #: It was done once for all hosts, so the host is no part of the cause.
    once: bool

    @classmethod
    def of(cls, result: Any) -> Failure:
        said, task = result._result, result._task
        items = [item for item in said.get("results") or [] if isinstance(item, dict) and item.get("failed")]
        answer = str((items or [said])[0].get("msg", "")) if ANSWERS.fullmatch(task.action) else ""
        return cls(str(task.name or task.get_name()), answer[:LONGEST], bool(task.run_once))


@dataclasses.dataclass(frozen=True)
class Stop:
    """A play that was not passed. `failures`: of each host, in the order in which they came; where a rescue failed, the last one counts."""

    title: str
    number: int | None
    failures: dict[str, list[Failure]]
    lost: bool
    next_step: str

    @property
    def _first(self) -> Failure | None:
        return next((found[-1] for found in self.failures.values()), None)

    @property
    def task(self) -> str | None:
        return self._first.task if self._first else None

    def _next(self) -> str:
        return self.next_step or "run the same command again"

    def kept(self) -> str:
        """For the record."""
        hosts = " and ".join(self.failures) or "a host"
        if self.lost:
            return f"The run ended in {self.title}, as {hosts} did not answer: see to it that SSH does, then {self._next()}."
        return f"The run ended in {self.title}, as {hosts} failed at '{self.task}': mend what it says there, then {self._next()}."

    def shown(self) -> str:
        """For the terminal: a message that names the cure by itself needs no words around it."""
        if self.lost or not self._first or not self._first.answer:
            return self.kept()
        where = "" if self._first.once else f", on {' and '.join(self.failures)}"
        ending = "" if self._first.answer.rstrip().endswith((".", "?", "!")) else "."
        after = f" Then {self.next_step}." if self.next_step else ""
        return f"The run ended in {self.title}{where}: {self._first.answer.strip()}{ending}{after}"


def state(stop: Stop, begun: bool, put_back: bool) -> str:
    """What has become of what the run was to change. ``begun``: a step of phase 5 Switch was done, or may have been."""
    if begun:
        return "As phase 5 Switch had begun, nothing more is put back."
    if put_back:
        return "What the run had changed is put back."
    return "Nothing was changed." if (stop.number or 0) < 4 else "Nothing was switched."


def next_step(play: Any) -> str:
    """The play's own variable of that name: what to do where the same command is not the one that goes on."""
    said = play.vars.get("next_step", "")
    with contextlib.suppress(AnsibleError):
        return str(Templar(play._loader, variables=play._variable_manager.get_vars(play=play)).template(said))
    return ""
