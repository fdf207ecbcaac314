"""Supervises a runbook: checks its arguments, stops it after a failed phase, records it, and prints its progress and
result.

Role `evidence` sends it data through `set_stats` (`holdfast_evidence`), and reads the environment variable
HOLDFAST_RUN, which Ansible's workers inherit. evidence/<UTC timestamp>-<runbook>/record.json exists from phase 1 Open
on, so even a killed run leaves a record.

A run that fails before phase 5 Switch is rolled back. So is an interrupted drill; other interrupted runs are left to be
resumed. If a drill is killed, its guardian process handles that as an interruption.
"""

import atexit
import contextlib
import datetime
import functools
import io
import json
import os
import re
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.callback import CallbackBase
from ansible.template import Templar
from ansible_patches import passwords, require_tested, runbook_gate
from ansible_patches.runbook_data import custom_stats, load_extra_vars
from holdfast.evidence.record_json import RunRecord
from holdfast.region.lock_json import LockHolder

from ..version import commit
from . import (
    arguments,
    cleanup,
    declaration,
    drill_evidence,
    heartbeat,
    holders,
    locks,
    operator_key,
    prompt,
    record,
    runners,
    stop,
    summary,
)
from .child import Launcher
from .console import Console
from .gate import CLOSE, PHASE, PREPARE, RELEASE, SWITCH, Gate, phase_number
from .guardian import Guardian, LogDisplay
from .record import HIDDEN, CurrentRun, Phase, Task, now, without_secrets
from .signals import Signals

#: Actions that contact no host. Their time counts as Ansible overhead.
CONTROLLER_ACTIONS = re.compile(
    r"(ansible\.builtin\.)?(assert|debug|fail|set_fact|set_stats|meta|add_host|validate_argument_spec|(include|"
    r"import)_\w+)"
)


def source(play: Any) -> Path:
    return Path(play.get_path().rpartition(":")[0])


def host_aliases(playbook: Any) -> dict[str, list[str]]:
    """Inventory name -> the host's address and zone, which alerts and logs show in place of the name."""
    manager = playbook.get_plays()[0].get_variable_manager()
    found: dict[str, list[str]] = {}
    for host in manager._inventory.get_hosts():
        found[host.name] = []
        with contextlib.suppress(AnsibleError):  # the first task reports an unreadable vault or variable
            known = manager.get_vars(host=host)
            template = Templar(playbook._loader, variables=known).template
            found[host.name] = [
                str(template(known[name]))
                for name in ("ansible_host", "address", "public_address", "zone")
                if name in known
            ]
    return found


def define_renamed_outputs(playbook: Any) -> None:
    """Define the old names as inventory variables, so that they can also be read through hostvars."""
    aliases = playbook._loader.load_from_file(
        str(Path(__file__).with_name("renamed_outputs.yml")), trusted_as_template=True
    )
    playbook.get_plays()[0].get_variable_manager()._inventory.groups["all"].vars.update(aliases)


class Progress(NamedTuple):
    """What a drill's guardian needs besides record.json."""

    phases: list[Phase]
    phase: Phase | None
    undo: list[cleanup.Undo]
    locks: dict[str, locks.LockFile]


class Supervisor(CallbackBase):  # type: ignore[misc]  # Ansible is untyped
    """Follows one run; does nothing for playbooks outside a directory named runbooks."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.run: CurrentRun = {}
        self.record: RunRecord = {}
        self.record_file: Path | None = None  # set once phase 1 Open has succeeded
        self.phases: list[Phase] = []
        self.phase: Phase | None = None
        self.task: Task | None = None
        self.failures: dict[str, stop.Failure] = {}  # host -> its last failure in this play, even if rescued
        self.unreachable: dict[str, stop.Failure] = {}  # host -> the task at which it became unreachable
        self.down: set[str] = set()  # hosts that did not answer a probe
        self.stop: stop.Stop | None = None  # set when a play fails
        self.undo: list[cleanup.Undo] = []  # rollback steps, in the order of the changes they undo
        self.metrics: dict[str, Any] = {}  # where to publish drill metrics: hosts, directory, become
        self.shared: dict[str, Any] = {}  # where the team's records are kept: hosts, directory
        self.deployed_values: dict[str, Any] = {}  # what the run uses instead of pending edits
        self.gate = Gate()
        self.guardian: Guardian[Progress] | None = None
        self.closed = self.done = False

    # Ansible's callback events.

    def v2_playbook_on_start(self, playbook: Any) -> None:
        path = Path(playbook._file_name).resolve()
        is_rollback = path.name == cleanup.PLAYBOOK  # not a new run, but it gets the failed run's arguments
        if not is_rollback:
            os.environ.pop("HOLDFAST_RUN", None)
        self.disabled = path.parent.name != "runbooks"
        if is_rollback or not self.disabled:
            require_tested()
            self._read_arguments(playbook, path)
        if self.disabled:
            return
        if context.CLIARGS.get("start_at_task"):
            raise SystemExit(
                "--start-at-task would skip the runbook's lock and checks. "
                "Run it from the start, which is safe to repeat."
            )
        stamp = datetime.datetime.now(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
        operator = holders.operator()
        self.launcher = Launcher(playbook._loader, passwords={})
        self.console = Console(self._display)
        passwords.copy_into(self.launcher.passwords)
        runbook_gate.install(self._admit, self._passed)
        given = dict(load_extra_vars(playbook._loader))
        self.run = {
            "name": f"{stamp}-{path.stem}",
            "runbook": path.stem,
            "operator": operator,
            "pid": os.getpid(),
            "gate": True,
            "given": sorted(given),
            "attended": prompt.is_attended(),
            "emergency": self.properties["emergency"],
            "applies_inventory": self.properties["applies_inventory"],
            "needs_current_checkout": self.properties["needs_current_checkout"],
        }
        self.locks = locks.Locks(self.run["name"], self._start_module)
        os.environ["HOLDFAST_RUN"] = json.dumps(self.run)
        inventory = ", ".join(str(source) for source in context.CLIARGS.get("inventory") or ())
        self.record = record.new(path.stem, operator, commit(), inventory, given)
        if self.declared is None:
            define_renamed_outputs(playbook)
        self.console.progress(f"Running {path.stem}. Ansible's output goes to {self.console.log}")
        self.signals = Signals()
        atexit.register(self._exiting)

    def _start_module(
        self, hosts: list[str], become: bool, module: str, given: dict[str, str]
    ) -> Callable[[], cleanup.ModuleFailures]:
        return cleanup.start_module(self.launcher, self.console.warning, hosts, become, module, given)

    def _read_arguments(self, playbook: Any, path: Path) -> None:
        """Check the -e arguments and normalize them in place.

        Ansible parses them once, and every play reads that same dictionary.
        """
        given = self.extra_vars = load_extra_vars(playbook._loader)
        variables = playbook.get_plays()[0].vars
        self.declared = variables.get(declaration.VARIABLE)
        try:
            self.properties = declaration.parse_properties(variables.get(declaration.PROPERTIES, {}))
            declared = None if self.declared is None else declaration.parse(self.declared)
        except ValueError as mistake:
            self._refuse(f"{path.name}: {mistake}. See docs/runbook-engine.md.")
        if path.name.startswith("_drill_"):  # it could inject a drill's fault without a lock or rollback
            self._refuse(
                f"{path.name} is only a part of a runbook. Run the runbook that imports it; "
                "`holdfast-deploy run --help` lists them."
            )
        if path.name != cleanup.PLAYBOOK:
            if refusal := arguments.refusal(sys.argv, given, path, declared):
                self._refuse(refusal)
            # it could skip the task that rejects partial runs
            if declared is not None and context.CLIARGS.get("skip_tags"):
                self._refuse("--skip-tags would skip checks and steps of the runbook. Run it without that option.")
        given.update(arguments.normalized(given, lambda: host_aliases(playbook), declared or {}))

    def _refuse(self, message: str) -> NoReturn:
        self._display.display(f"{message}\nNothing was changed.", color="red", stderr=True)
        raise SystemExit(2)  # Ansible turns any other exception into a warning

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self.failures.clear()
        # Plays imported from outside runbooks/ belong to the current phase. Ansible announces a play without hosts even
        # if it is skipped.
        if source(play).parent.name == "runbooks" and not self.gate.skips(str(play.get_name())):
            self._enter_phase(str(play.get_name()).strip())

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        parent = task._parent
        while parent is not None:
            if type(parent).__name__ == "Block" and PHASE.fullmatch(str(parent.name or "")):
                self._enter_phase(str(parent.name))
                break
            parent = parent._parent
        started = time.monotonic()
        self.task = Task(
            str(task.get_name()),
            bool(CONTROLLER_ACTIONS.fullmatch(task.action)),
            task.action == locks.MODULE,
            started,
            started,
        )
        if self.phase:
            self.phase.tasks.append(self.task)
            title = "" if task.action.endswith("pause") else f"{self.phase.number} {self.phase.title}"
            self.console.status(title, self.task.name, self.phase.start_clock)

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self.v2_playbook_on_task_start(task, False)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._task_ended(skipped=False, acted=bool(result._result.get("changed")))
        task = result._task
        if task.action.rpartition(".")[2] == "debug" or "success_msg" in task.args:  # a message for the operator
            for item in result._result.get("results") or [result._result]:
                if item.get("msg") and not item.get("skipped"):
                    self.console.message("" if task.run_once else result._host.get_name(), item["msg"])
        if task.action == locks.MODULE and result._result.get("taken"):
            track = self.locks.provisional.add if result._result.get("provisional") else self.locks.provisional.discard
            track(result._host.get_name())
        data = custom_stats(result).get("holdfast_evidence")
        if isinstance(data, dict):
            self._on_role_data(result._host.get_name(), data, bool(result._task_fields.get("become")))

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._task_ended(skipped=True)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._task_ended(skipped=False, acted=True)
        if not ignore_errors:
            self.failures[result._host.get_name()] = stop.Failure.of(result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._task_ended(skipped=False, acted=True)
        self.unreachable.setdefault(result._host.get_name(), stop.Failure.of(result))

    def _admit(self, play: Any) -> runbook_gate.Decision:
        if self.signals.received:  # Python drops a KeyboardInterrupt that arrives in a destructor or a fork handler
            raise KeyboardInterrupt
        name = str(play.get_name())
        decision = self.gate.admit(name)
        may_change = phase_number(name) in (0, *range(PREPARE, CLOSE)) and not source(play).match(
            "playbooks/preflight.yml"
        )
        if decision == "run" and may_change and self.record_file and (refusals := self.locks.commit()):
            failures = {
                host: stop.Failure("Renew the lock", message, is_check=True, once=False)
                for host, message in refusals.items()
            }
            self.stop = stop.Stop(f"the play {name}", None, failures, lost=False, next_step="")
            return "stop"
        return decision

    def _passed(self, outcome: runbook_gate.Outcome) -> bool:
        self.console.status()
        number = self.phase.number if self.phase else None
        if self.gate.passed(outcome, number):
            return True
        title = f"phase {number} {self.phase.title}" if self.phase else f"the play {outcome.play.get_name()}"
        found = {host: self.failures[host] for host in sorted(outcome.failed) if host in self.failures}
        found = found or {host: self.unreachable[host] for host in sorted(outcome.lost) if host in self.unreachable}
        self.stop = stop.Stop(title, number, found, lost=not outcome.failed, next_step=stop.next_step(outcome.play))
        return False

    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._end_phase()
        failure = self._handle_failure(self.stop) if self.stop else []
        self._finish("passed" if self.closed and not self.stop else "failed")
        if self.record_file:
            self._release_lock()
        if self.record_file and self.record["drill"]:
            self.console.status("Writing the report")
            self._stop_drill()
            self._publish_drill()
        elif self.record_file:
            with self._sharing():
                self.console.status("Sending the record to the monitors")
        checked = (
            [("Verdict", "dry run passed; nothing was changed")]
            if context.CLIARGS.get("check") and not self.stop
            else []
        )
        self.console.summary(self._result() or checked, failure)

    def _result(self) -> list[summary.Row]:
        """The summary rows.

        Rereads record.json, because a drill's report adds measurements and may change the verdict.
        """
        return (
            summary.rows(json.loads(self.record_file.read_text()), self.record_file.parent) if self.record_file else []
        )

    def _handle_failure(self, stopped: stop.Stop) -> list[summary.Row]:
        """Roll back what can be rolled back; returns the cause and the next step."""
        switch_started = self._entered_switch() and any(phase.number >= SWITCH and phase.acted for phase in self.phases)
        rolls_back = not switch_started and not all(one.always for one in self.undo)
        incomplete, warnings = self._roll_back(everything=rolls_back)
        state = " ".join([incomplete or stop.state(stopped.number, switch_started, rolls_back), *warnings])
        self.record |= {
            "failed_phase": stopped.title,
            "failed_hosts": list(stopped.failures),
            "stopped": stopped.recorded(state),
        }
        return stopped.shown(state)

    def _entered_switch(self) -> bool:
        """A runbook without phase 5 changes nothing irreversibly."""
        return any(phase.number == SWITCH for phase in self.phases)

    def _roll_back(self, everything: bool) -> tuple[str, list[str]]:
        """Run the undo steps, or only those marked `always`.

        Returns instructions if that is incomplete, and the steps' warnings.
        """
        undo = [one for one in self.undo if everything or one.always]
        if not undo or not self.record_file:
            return "", []
        rollback = cleanup.Rollback(self.launcher, self.record_file.parent, self.record["drill"])

        def explain() -> None:
            abandon = f" To abandon it: kill {rollback.process.pid}" if rollback.process else ""
            self.console.say_from_signal_handler(f"The drill's rollback continues.{abandon}")

        with self.signals.ignored(explain) if rollback.drill else contextlib.nullcontext():
            self.console.say("Rolling back ..." if everything else "Cleaning up ...")
            self.console.status(f"Running {cleanup.PLAYBOOK}")
            self._stop_drill()
            return rollback.run(undo, set(self.unreachable), self.declared), rollback.warnings()

    def _stop_drill(self) -> None:
        if self.record_file and self.record["drill"]:
            heartbeat.stop(self.record_file.parent)
            drill_evidence.stop_client(self.record_file.parent)

    def _publish_drill(self) -> None:
        assert self.record_file
        drill_evidence.write_reports(self.record_file.parent, self.console.warning)
        upload = functools.partial(self._upload_metrics, self.metrics["hosts"])
        with self._sharing():
            drill_evidence.publish_metrics(
                self.record_file.parents[1], self.metrics["hosts"], upload, self.console.warning
            )

    @contextlib.contextmanager
    def _sharing(self) -> Iterator[None]:
        """Exchange records with the monitors while the block runs.

        A monitor that misses this record gets it with the next run.
        """
        assert self.record_file
        hosts = self.shared.get("hosts", [])
        given = {"local": str(self.record_file.parents[1]), "directory": self.shared.get("directory", "")}
        down = self.down.union(self.unreachable)
        wait = self._start_module(
            [host for host in hosts if host not in down], self.metrics["become"], "share_records", given
        )
        yield
        if left := list(wait()) + [host for host in hosts if host in down]:
            self.console.warning(
                f"Could not send the record to {', '.join(left)}. The next runbook or `holdfast-deploy site` sends it."
            )

    def _upload_metrics(self, hosts: list[str], text: str) -> list[str]:
        given = {"directory": self.metrics["directory"], "text": text}
        return list(self._start_module(hosts, self.metrics["become"], "drill_metrics", given)())

    # Data from role `evidence`.

    def _on_role_data(self, host: str, data: dict[str, Any], become: bool) -> None:
        self.gate.skip_to = data.get("skip_to_phase", self.gate.skip_to)
        if question := data.get("ask"):
            self._ask(question["text"], question["seconds"])
        if path := data.get("lock_file"):
            self.locks.held[host] = locks.LockFile(become, path)
        if opened := data.get("open"):
            if not self.record_file:
                self.record |= {"reason": opened["reason"], "drill": opened["drill"], "targets": opened["targets"]}
                self.record["addresses"] = opened.get("addresses", [])
                self.metrics = opened.get("metrics", {}) | {"become": become}
                self.shared = opened.get("records", {})
                self.record_file = Path(opened["directory"]) / self.run["name"] / "record.json"
                self.record_file.parent.mkdir(parents=True)
                if opened["drill"]:
                    self._start_guardian(self.record_file.parent)
                    heartbeat.start(self.record_file.parent)
                self.record["previous_run"] = record.previous(self.record_file.parent)
                key = operator_key.identify(opened.get("auth_info", ""), opened.get("operators", ""))
                self.record = {**self.record, **key}
            if opened.get("taken_over"):
                self.record["facts"].setdefault("locks_taken_over", {})[host] = opened["taken_over"]
        if self.record_file and "close" in data:
            self.locks.held.pop(host, None)
            self.closed, self.gate.skip_to = True, CLOSE + 1
        self.down.update(data.get("down") or ())
        self._use_deployed(data.get("deployed_values") or {})
        for one in data.get("undo") or []:
            if self.deployed_values:
                one["vars"] = self.deployed_values | one.get("vars", {})
            cleanup.remember(self.undo, host, one, become)
        if self.record_file:
            self.record["facts"].update(without_secrets(data.get("facts") or {}))
            self.record["targets"].update(without_secrets(data.get("targets") or {}))
        self.record["fault"] = data.get("fault") or self.record["fault"]
        measured = data.get("measured") or {}
        for name in ("rto_seconds", "rpo_seconds", "lost_acked_writes"):
            if name in measured:
                self.record[name] = measured[name]
        self._write()

    def _use_deployed(self, values: dict[str, Any]) -> None:
        """Override the inventory for all hosts and plays, as -e does. The operator's own -e still wins."""
        for name in sorted(values.keys() - self.extra_vars.keys()):
            self.extra_vars[name] = self.deployed_values[name] = values[name]
            self.console.warning(f"The inventory changes {name}. This run keeps the deployed value, {values[name]}.")

    def _ask(self, question: str, seconds: float) -> None:
        """Role `evidence` reads the answer from the environment."""
        os.environ.pop("HOLDFAST_ANSWER", None)
        self.console.status()
        os.environ["HOLDFAST_ANSWER"] = prompt.ask(question, seconds, self.console.say)
        if self.task:  # the operator's time is not Ansible's overhead
            self.task.is_overhead, self.task.last = False, time.monotonic()

    # Bookkeeping.

    def _enter_phase(self, title: str) -> None:
        found = PHASE.fullmatch(title)
        number = int(found[1]) if found else None
        if self.phase and self.phase.number == number:
            return
        self._end_phase()
        self.phase = None
        if found:
            self.phase = Phase(int(found[1]), found[2])
            self.phases.append(self.phase)
        self._write()

    def _end_phase(self, result: str = "") -> None:
        if self.phase and self.phase.end_clock is None:
            self.phase.end()
            report = self.phase.report(failed=bool(self.stop))
            self.console.phase(report | {"result": result or report["result"]})

    def _task_ended(self, skipped: bool, acted: bool = False) -> None:
        if (
            self.phase
            and self.task
            and acted
            and not (self.task.is_overhead or self.task.lock)
            and not context.CLIARGS.get("check")
        ):
            self.phase.acted = True
        if self.task:
            self.task.last = time.monotonic()
            self.task.skipped = self.task.skipped and skipped

    def _write(self) -> None:
        if not self.record_file:
            return
        if self.guardian:
            self.guardian.update(Progress(self.phases, self.phase, self.undo, self.locks.held))
        failed_phase = self.stop.number if self.stop else None
        self.record["phases"] = [phase.report(phase.number == failed_phase) for phase in self.phases]
        if self.unreachable:
            self.record["facts"]["unreachable_hosts"] = sorted(self.unreachable)
        new = self.record_file.with_suffix(".new")
        new.write_text(json.dumps(self.record, indent=2, default=lambda _: HIDDEN) + "\n")
        new.replace(self.record_file)

    def _finish(self, verdict: str) -> None:
        self.done = True
        self.record |= {"ended": now(), "verdict": verdict, "failed_task": self.stop.task if self.stop else None}
        self._write()

    # Interruptions.

    def _exiting(self) -> None:
        if os.getpid() != self.run["pid"]:
            return
        try:
            # a second Ctrl-C skips the rest, except for a drill's rollback
            with contextlib.suppress(KeyboardInterrupt):
                if not self.done:
                    self._interrupted()
        finally:
            if self.guardian:
                self.guardian.dismiss()
            self.signals.reraise()

    def _start_guardian(self, directory: Path) -> None:
        obstacle = runners.rollback_obstacle()
        try:
            self.guardian = Guardian(directory, self._killed)
        except OSError as error:
            obstacle = f"its guardian process did not start ({error.strerror})"
        if obstacle:
            self.console.warning(
                f"Cancelling this job may NOT roll the drill back, because {obstacle}. That can leave an outage, "
                'so let the drill finish. See "If a drill stops" in docs/drills.md.'
            )

    def _killed(self, progress: Progress) -> None:
        """Runs in the guardian's process, whose copy of this object dates from phase 1 Open."""
        assert self.record_file
        os.environ.pop("HOLDFAST_LOG", None)
        sys.stdout = io.StringIO()  # like Display, the inherited one may be locked
        self.console = Console(LogDisplay())
        self.phases, self.phase, self.undo, self.locks.held = progress
        self.record = json.loads(self.record_file.read_text())
        self.console.say("The drill was killed.")
        self._stop_drill()
        cleanup.wait_for_rollback(self.record_file.parent)
        if self.record["verdict"] != "interrupted":  # it had finished, including any rollback
            self.locks.release()
        elif self.undo and (lost := self.locks.lost()):  # a rollback could lift the fence of a real failover
            cause = f"The run was killed. It was not rolled back, because it had lost the lock on {', '.join(lost)}."
            self.record["stopped"] = cause
            self.console.say(cause)
            self._finish("interrupted")
            self._release_lock()
        else:
            self._interrupted()

    def _interrupted(self) -> None:
        """Record a run whose process is exiting early, and clean up. The lock is kept if a step may be half done."""
        drill = self.record["drill"]
        rolls_back = drill and not self._entered_switch()
        self.console.status()
        self.console.progress("")
        self._end_phase(result="interrupted")
        self._finish("interrupted")
        incomplete, warnings = self._roll_back(everything=rolls_back)
        self._stop_drill()
        if self._changed_nothing():
            state = stop.UNCHANGED
            if not self._resumes():
                self._release_lock()
        elif rolls_back:
            state = "The run's changes were rolled back."
            self._release_lock()  # even after an incomplete rollback: the lock must not hold up whoever repairs that
        else:
            state = "It was not rolled back."
        if not self.record_file:
            return
        holds = [f"It still holds the lock on {', '.join(self.locks.held)}."] if self.locks.held else []
        cause = " ".join(["The run was interrupted.", incomplete or state, *warnings, *holds])
        self.record["stopped"] = cause
        self._write()
        with contextlib.suppress(KeyboardInterrupt):
            if drill:
                self._publish_drill()
        again = "Run the same command again" + (
            ", without -e drill=true if no region is serving." if drill and not rolls_back else "."
        )
        self.console.summary(
            self._result(), [("Cause", cause), *([] if incomplete else [("Next", again + stop.same_command())])]
        )

    def _changed_nothing(self) -> bool:
        """A task reports a change only when it ends, so being in a phase that makes changes counts as one."""
        if not self.record_file:
            return True
        if (
            self.phase is None
            or self.phase.number in (PREPARE, SWITCH, RELEASE)
            or not all(one.always for one in self.undo)
        ):
            return False
        return not any(phase.acted for phase in self.phases if phase.number >= PREPARE)

    def _resumes(self) -> bool:
        """Whether this run took the lock over from one that may have left a step half done."""
        taken_over: dict[str, LockHolder] = self.record["facts"].get("locks_taken_over", {})
        return any(lock.get("pause_until") is None for lock in taken_over.values())

    def _release_lock(self) -> None:
        """Release the lock on the hosts that phase 8 Close did not reach."""
        self.locks.release()
        if left := list(self.locks.held):
            self.record["facts"]["lock_left_on"] = left
            self._write()
            self.console.warning(
                f"Could not release the lock on {', '.join(left)}. Your next run of this runbook takes it over."
            )
