"""Writes what a runbook did into evidence/<UTC timestamp>-<runbook>/record.json, also when the run failed or was interrupted.

Role `evidence` speaks to it by `set_stats` (`holdfast_evidence`); it speaks to the role by the environment variable HOLDFAST_RUN,
because Ansible's workers inherit it. The file is there from Open on and says "interrupted" until something better is known, so not even
a kill leaves a run without a record.

It also holds the gate before each phase (plugins/ansible_patches/runbook_gate.py).
A run that ends there puts back what it has changed, if phase 5 Switch
was not begun, and says what to do.

Before the first task it checks the -e arguments and makes free text literal (plugins/runbook_support/runbook_arguments.py).
"""

from __future__ import annotations

DOCUMENTATION = """
name: holdfast_evidence
type: notification
short_description: Records the phases, durations and verdict of a runbook
description: >-
  Times phases and tasks of playbooks in a directory named C(runbooks), and writes C(record.json). Lets no phase begin after one that
  failed; then puts back what was changed, and frees the lock.
requirements: [enable it in ansible.cfg]
author: Holdfast
"""

import atexit
import contextlib
import datetime
import functools
import getpass
import json
import os
import re
import socket
import sys
import time
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.callback import CallbackBase
from ansible.template import Templar

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("plugins", "cli")]

from ansible_patches import require_tested, runbook_gate
from ansible_patches.runbook_data import custom_stats, load_extra_vars
from holdfast_cli.version import commit
from runbook_support import drill_evidence, runbook_arguments, runbook_cleanup, runbook_record, runbook_stop
from runbook_support.runbook_record import HIDDEN, Phase, Task, now, without_secrets

#: "5 Switch: DNS" is a play of phase 5, titled "Switch".
PHASE = re.compile(r"(\d+)\.? ([^\s:][^:]*)(?::.*)?")
#: Actions that touch no host: their time is Ansible's own.
OWN = re.compile(r"(ansible\.builtin\.)?(assert|debug|fail|set_fact|set_stats|meta|add_host|validate_argument_spec|(include|import)_\w+)")
#: What keeps the lock is no step of the runbook.
LOCK = "runbook_lock"
OPEN, SWITCH, CLOSE = 1, 5, 8


def host_aliases(playbook: Any) -> dict[str, list[str]]:
    """Inventory name -> the host's address and zone, which alerts and logs show in place of the name."""
    manager = playbook.get_plays()[0].get_variable_manager()
    found: dict[str, list[str]] = {}
    for host in manager._inventory.get_hosts():
        found[host.name] = []
        with contextlib.suppress(AnsibleError):  # the first task reports an unreadable vault or variable
            known = manager.get_vars(host=host)
            template = Templar(playbook._loader, variables=known).template
            found[host.name] = [str(template(known[name])) for name in ("ansible_host", "zone") if name in known]
    return found


def normalize_arguments(playbook: Any) -> None:
    """Ansible parses -e once, and every play reads that same dictionary."""
    given = load_extra_vars(playbook._loader)
    given.update(runbook_arguments.normalized(given, lambda: host_aliases(playbook)))


class CallbackModule(CallbackBase):
    """Follows one run; does nothing for playbooks outside a directory named runbooks."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "holdfast_evidence"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        self.run: dict[str, Any] = {}
        self.record: dict[str, Any] = {}
        self.place: Path | None = None  # of record.json, once Open has succeeded
        self.phases: list[Phase] = []
        self.phase: Phase | None = None
        self.task: Task | None = None
        self.wrong: dict[str, list[runbook_stop.Failure]] = {}  # host -> what failed there in this play, or was rescued
        self.away: dict[str, runbook_stop.Failure] = {}  # host -> where it stopped answering
        self.stop: runbook_stop.Stop | None = None  # once a play was not passed
        self.undo: list[runbook_cleanup.Undo] = []  # how to take back what the run changes, in the order of the changes
        self.locked: dict[str, tuple[bool, str]] = {}  # host with our lock -> whether become is needed there, and the lock's path
        self.metrics: dict[str, Any] = {}  # where the numbers of drills are scraped: hosts, directory, become
        self.closed = self.done = False

    # What Ansible tells.

    def v2_playbook_on_start(self, playbook: Any) -> None:
        path = Path(playbook._file_name).resolve()
        if path.name == runbook_cleanup.PLAYBOOK or path.parent.name == "runbooks":
            require_tested()
        if path.name == runbook_cleanup.PLAYBOOK:  # part of the run that wrote it, with the same arguments
            normalize_arguments(playbook)
        else:
            os.environ.pop("HOLDFAST_RUN", None)
        if path.parent.name != "runbooks":
            self.disabled = True
            return
        if refusal := runbook_arguments.refusal(sys.argv, load_extra_vars(playbook._loader), path):
            self._display.display(f"{refusal}\nNothing was changed.", color="red", stderr=True)
            raise SystemExit(2)
        normalize_arguments(playbook)
        if context.CLIARGS.get("start_at_task"):
            raise SystemExit(
                "--start-at-task would leave out the lock and the checks of a runbook. Run it from the start; it may be run again."
            )
        stamp = datetime.datetime.now(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
        operator = f"{os.environ.get('SUDO_USER') or getpass.getuser()}@{socket.gethostname()}"
        runbook_gate.Gate(self._passed, over=lambda: self.closed).put_up()
        given = dict(load_extra_vars(playbook._loader))
        self.run = {"name": f"{stamp}-{path.stem}", "runbook": path.stem, "operator": operator, "pid": os.getpid(), "gate": True}
        self.run["given"] = sorted(given)
        os.environ["HOLDFAST_RUN"] = json.dumps(self.run)
        inventory = ", ".join(str(source) for source in context.CLIARGS.get("inventory") or ())
        self.record = runbook_record.new(path.stem, operator, commit(), inventory, given)
        atexit.register(self._interrupted)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self.wrong.clear()
        # What a runbook imports from elsewhere has no phases of its own: it belongs to the one under way.
        if Path(play.get_path().rpartition(":")[0]).parent.name == "runbooks":
            self._enter(str(play.get_name()).strip())

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        above = task._parent
        while above is not None:
            if type(above).__name__ == "Block" and PHASE.fullmatch(str(above.name or "")):
                self._enter(str(above.name))
                break
            above = above._parent
        moment = time.monotonic()
        self.task = Task(str(task.get_name()), bool(OWN.fullmatch(task.action)), task.action == LOCK, moment, moment)
        if self.phase:
            self.phase.tasks.append(self.task)

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self.v2_playbook_on_task_start(task, False)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ended(skipped=False, acted=bool(result._result.get("changed")))
        said = custom_stats(result).get("holdfast_evidence")
        if isinstance(said, dict):
            self._told(result._host.get_name(), said, bool(result._task_fields.get("become")))

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._ended(skipped=True)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._ended(skipped=False, acted=True)
        if not ignore_errors:
            self.wrong.setdefault(result._host.get_name(), []).append(runbook_stop.Failure.of(result))

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._ended(skipped=False, acted=True)
        self.away.setdefault(result._host.get_name(), runbook_stop.Failure.of(result))

    def _passed(self, outcome: runbook_gate.Outcome) -> bool:
        """What the gate asks after each play. Open and Close leave out hosts that do not answer, unless their play needs all of them."""
        number = self.phase.number if self.phase else None
        if not outcome.failed and (not outcome.lost or (number in (OPEN, CLOSE) and outcome.left and not outcome.cut)):
            return True
        title = f"phase {number} {self.phase.title}" if self.phase else f"the play {outcome.play.get_name()}"
        found = {host: self.wrong[host] for host in sorted(outcome.failed) if host in self.wrong}
        found = found or {host: [self.away[host]] for host in sorted(outcome.lost) if host in self.away}
        self.stop = runbook_stop.Stop(title, number, found, lost=not outcome.failed, next_step=runbook_stop.next_step(outcome.play))
        return False

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if self.stop:
            self._end_there(self.stop)
        if not self.place:
            return
        self._finish("passed" if self.closed and not self.stop else "failed")
        if self.locked:
            self._free()
            self._write()
        if self.record["drill"]:
            drill_evidence.stop_client(self.place.parent)
            self._after_a_drill()
        outcome = f"; {outcome}" if (outcome := self.record["facts"].get("outcome")) else ""
        self._display.display(f"\nEvidence: {self.place} (verdict: {json.loads(self.place.read_text())['verdict']}{outcome})")

    def _end_there(self, stop: runbook_stop.Stop) -> None:
        """Put back what was changed, where that can be, and say what to do."""
        # A runbook without phase 5 changes nothing that cannot be taken back.
        begun = any(phase.number == SWITCH for phase in self.phases) and any(
            phase.number >= SWITCH and phase.acted for phase in self.phases
        )
        undo = [one for one in self.undo if one.always or not begun]
        left = runbook_cleanup.roll_back(self.place.parent, undo, set(self.away)) if undo and self.place else ""
        state = left or runbook_stop.state(stop, begun, put_back=bool(undo))
        if (self.record["fault"] or {}).get("kind") == "power" and not begun:
            state += " The drill's hosts have no power: have them started (in the lab: bin/lab create, or holdfast-deploy lab create)."
        self.record |= {"failed_phase": stop.title, "failed_hosts": list(stop.failures), "stopped": f"{stop.kept()} {state}"}
        shown = stop.shown()
        self._display.display(f"\n{shown}" if state in shown else f"\n{shown} {state}", color="red")

    def _after_a_drill(self) -> None:
        assert self.place
        drill_evidence.make_pages(self.place.parent, self._display.warning)
        bring = functools.partial(self._bring_metrics, self.metrics["hosts"])
        drill_evidence.bring_metrics(self.place.parents[1], self.metrics["hosts"], bring, self._display.warning)

    def _bring_metrics(self, hosts: list[str], text: str) -> list[str]:
        return runbook_cleanup.run_module(
            hosts, self.metrics["become"], "drill_metrics", {"directory": self.metrics["directory"], "text": text}
        )

    # What role `evidence` tells.

    def _told(self, host: str, said: dict[str, Any], become: bool) -> None:
        if opened := said.get("open"):
            self.locked[host] = (become, opened["lock_file"])
            if not self.place:
                self.record |= {name: opened[name] for name in ("reason", "drill", "targets")}
                self.metrics = opened.get("metrics", {}) | {"become": become}
                self.place = Path(opened["directory"]) / self.run["name"] / "record.json"
                self.place.parent.mkdir(parents=True)
            if opened.get("taken_over"):
                self.record["facts"].setdefault("locks_taken_over", {})[host] = opened["taken_over"]
        if self.place and "close" in said:
            self.locked.pop(host, None)
            self.closed = True
        for one in said.get("undo") or []:
            runbook_cleanup.remember(self.undo, host, one, become)
        for name in ("facts", "targets") if self.place else ():
            self.record[name].update(without_secrets(said.get(name) or {}))
        self.record["fault"] = said.get("fault") or self.record["fault"]
        for name, value in (said.get("measured") or {}).items():
            if name in ("rto_seconds", "rpo_seconds", "lost_acked_writes"):
                self.record[name] = value
        self._write()

    # Bookkeeping.

    def _enter(self, title: str) -> None:
        found = PHASE.fullmatch(title)
        number = int(found[1]) if found else None
        if self.phase and self.phase.number == number:
            return
        if self.phase:
            self.phase.end()
        self.phase = None
        if found:
            self.phase = Phase(int(found[1]), found[2])
            self.phases.append(self.phase)
        self._write()

    def _ended(self, skipped: bool, acted: bool = False) -> None:
        if self.phase and self.task and acted and not (self.task.own or self.task.lock) and not context.CLIARGS.get("check"):
            self.phase.acted = True
        if self.task:
            self.task.last = time.monotonic()
            self.task.skipped = self.task.skipped and skipped

    def _write(self) -> None:
        if not self.place:
            return
        broken = self.stop.number if self.stop else None
        self.record["phases"] = [phase.report(phase.number == broken) for phase in self.phases]
        if self.away:
            self.record["facts"]["unreachable_hosts"] = sorted(self.away)
        new = self.place.with_suffix(".new")
        new.write_text(json.dumps(self.record, indent=2, default=lambda _: HIDDEN) + "\n")
        new.replace(self.place)

    def _finish(self, verdict: str) -> None:
        self.done = True
        if self.phase:
            self.phase.end()
        self.record |= {"ended": now(), "verdict": verdict, "failed_task": self.stop.task if self.stop else None}
        self._write()

    def _interrupted(self) -> None:
        """At the end of the process: nobody said how the run ended. The lock stays, for what was under way is half done."""
        if not self.place or self.done or os.getpid() != self.run["pid"]:
            return
        drill = self.record["drill"]
        if drill:
            drill_evidence.stop_client(self.place.parent)
        self._finish("interrupted")
        again = "start the same runbook again" + (", without -e drill=true where nothing serves" if drill else "")
        left = f" The lock stays on {', '.join(self.locked)}: {again}." if self.locked else ""
        print(f"\nEvidence: {self.place} (verdict: interrupted).{left}", flush=True)
        if drill:
            with contextlib.suppress(KeyboardInterrupt):  # whoever cannot wait for the page and the numbers
                self._after_a_drill()

    def _free(self) -> None:
        """Free the lock where Close did not come: a play does not run after one whose hosts all failed, so another process has to."""
        left = []
        for become, path in sorted(set(self.locked.values())):
            hosts = [host for host, where in self.locked.items() if where == (become, path)]
            left += runbook_cleanup.run_module(hosts, become, "runbook_lock", {"state": "free", "path": path, "run": self.run["name"]})
        if left:
            self.record["facts"]["lock_left_on"] = left
            self._display.warning(f"the lock stays on {', '.join(left)}; the same operator's next run of this runbook takes it over")
