"""What happens on the hosts after a run has ended: the rollback, and single modules such as the one that releases the
lock.

No play runs after one that failed, so each of these is a new Ansible process with the operator's inventory and
variables.
"""

import contextlib
import dataclasses
import fcntl
import json
import re
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from . import declaration
from .child import Launcher, wait

ROOT = Path(__file__).resolve().parents[3]
PLAYBOOK, LOG = "put_back.yml", "put_back.log"
#: A drill's rollback gets longer, because it may have to wait for hosts to boot.
ROLLBACK_SECONDS, DRILL_ROLLBACK_SECONDS, MODULE_SECONDS = 600, 1500, 90
#: The tag of the steps marked `always`. Ansible reserves the tag "always".
CLEANUP_TAG = "cleanup"
#: Host -> the module's error message, which is empty if the module did not run there.
ModuleFailures = dict[str, str]


@dataclasses.dataclass(frozen=True)
class Undo:
    """A role's entry point that undoes a change on these hosts."""

    what: dict[str, Any]
    become: bool
    hosts: list[str]

    @property
    def always(self) -> bool:
        """Whether this undo step runs even after phase 5 Switch has begun.

        Such steps only remove temporary resources.
        """
        return bool(self.what.get("always"))

    @property
    def first(self) -> bool:
        """Whether this step runs before the others. It ends a fault that would make them fail."""
        return bool(self.what.get("first"))


def remember(undo: list[Undo], host: str, what: dict[str, Any], become: bool) -> None:
    """Register an undo step for a host. Hosts with the same step are rolled back together."""
    for known in undo:
        if (known.what, known.become) == (what, become):
            if host not in known.hosts:
                known.hosts.append(host)
            return
    undo.append(Undo(what, become, [host]))


class LiteralDumper(yaml.SafeDumper):
    """Tags strings that contain Jinja delimiters as !unsafe, so that Ansible does not render values such as `reason` a
    second time.
    """


LiteralDumper.add_representer(
    str,
    lambda dumper, text: (
        dumper.represent_scalar("!unsafe", text) if re.search(r"\{[{%#]", text) else dumper.represent_str(text)
    ),
)


def write(file: Path, undo: list[Undo], declared: Any) -> None:
    """Write the rollback playbook, last change first. It can be run again once unreachable hosts are back."""
    plays = []
    for one in sorted(undo, key=lambda one: one.first)[::-1]:
        role = {"name": one.what["role"], "tasks_from": one.what["tasks_from"], "rolespec_validate": False}
        task = {
            "name": f"Undo {role['name']}, {role['tasks_from']}",
            "ansible.builtin.include_role": role,
            "vars": one.what.get("vars", {}),
        }
        play = {"name": "Roll back the run's changes", "hosts": one.hosts, "gather_facts": False, "become": one.become}
        if serial := one.what.get("serial"):  # for steps that would cause an outage on all hosts at once
            play["serial"] = serial
        if one.always:
            play["tags"] = [CLEANUP_TAG]
        plays.append(play | {"tasks": [task]})
    if declared:  # so that the rollback normalizes the arguments as the run did
        plays[0]["vars"] = {declaration.VARIABLE: declared}
    plain = json.loads(json.dumps(plays))  # PyYAML cannot dump Ansible's str subclasses
    file.write_text(yaml.dump(plain, Dumper=LiteralDumper, sort_keys=False, width=140))
    # link these so that the rollback gets a runbook's variables and settings
    for name in ("group_vars", "callback_plugins"):
        if not (link := file.with_name(name)).is_symlink():
            link.symlink_to(ROOT / "playbooks" / name)


@dataclasses.dataclass
class Rollback:
    """Runs the undo steps of a run. A drill's rollback is what ends an outage, so it tries harder."""

    launcher: Launcher
    directory: Path
    drill: bool
    process: subprocess.Popen[bytes] | None = None

    def run(self, undo: list[Undo], unreachable: set[str], declared: Any) -> str:
        """Returns instructions for the operator if the rollback is incomplete, else an empty string."""
        skipped = set() if self.drill else {host for one in undo for host in one.hosts} & unreachable
        limit = ["--limit", ":".join(["all", *(f"!{host}" for host in sorted(skipped))])] if skipped else []
        causes = [f"{', '.join(sorted(skipped))} did not answer"] if skipped else []
        try:
            write(self.directory / PLAYBOOK, undo, declared)
            code = self._play(*limit)
            if code != 0 and self.drill and not all(one.always for one in undo):
                self._play("--tags", CLEANUP_TAG)  # Ansible skips them on failed hosts, but the silence must end now
                if code is None or code > 0:  # not killed by the operator
                    code = self._play()
            if code != 0:
                error = "".join(f" ({one.rstrip('.')})" for one in _errors(self._output())[-1:])
                causes.append(f"it {'timed out' if code is None else f'failed{error}'}, see {self.directory / LOG}")
        except OSError as problem:
            causes.append(str(problem))
        if not causes:
            return ""
        retry_command = shlex.join(["ansible-playbook", str(self.directory / PLAYBOOK)])
        return (
            f"The rollback is INCOMPLETE: {'; '.join(causes)}. "
            f"Fix that, then run {retry_command} with this run's options."
        )

    def warnings(self) -> list[str]:
        """The messages of the undo steps that begin with WARNING."""
        return [
            json.loads(text)
            for text in dict.fromkeys(re.findall(r'^ *"msg": ("WARNING: .*")$', self._output(), re.MULTILINE))
        ]

    def _play(self, *options: str) -> int | None:
        with (self.directory / LOG).open("a") as output:
            with contextlib.suppress(OSError):  # the process inherits this lock, for wait_for_rollback
                fcntl.flock(output, fcntl.LOCK_SH | fcntl.LOCK_NB)
            self.process = self.launcher.start(
                "ansible-playbook", [str(self.directory / PLAYBOOK), *options], output, detached=self.drill
            )
            return wait(self.process, DRILL_ROLLBACK_SECONDS if self.drill else ROLLBACK_SECONDS)[0]

    def _output(self) -> str:
        log = self.directory / LOG
        return log.read_text(errors="replace") if log.is_file() else ""


def wait_for_rollback(directory: Path) -> None:
    """Wait for a rollback that the drill in `directory` started before it was killed, if there is one."""
    deadline = time.monotonic() + DRILL_ROLLBACK_SECONDS
    with contextlib.suppress(OSError), (directory / LOG).open("r+") as log:
        while time.monotonic() < deadline:
            with contextlib.suppress(BlockingIOError):
                fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
                return
            time.sleep(0.2)


def _errors(output: str) -> list[str]:
    return [
        line[:400] for line in re.findall(r"^\[ERROR\]: (?:(?:Task|Action|Module) failed: )*(.*)", output, re.MULTILINE)
    ]


def start_module(
    launcher: Launcher,
    warn: Callable[[str], None],
    hosts: list[str],
    become: bool,
    module: str,
    arguments: dict[str, str],
) -> Callable[[], ModuleFailures]:
    """Start a module or action of role `evidence`.

    The returned function waits for it, and returns the hosts on which it failed.

    This uses no thread, because it also runs in exit handlers.
    """
    if not hosts:
        return dict
    # Without a playbook directory, the vars plugin team_ssh would not add the inventory's known_hosts.
    command = [",".join(hosts), f"--playbook-dir={ROOT}/runbooks", *(["--become"] if become else [])]
    command += ["-m", module, "-a", json.dumps(arguments)]
    role = ROOT / "roles/evidence"
    try:
        process = launcher.start(
            "ansible",
            command,
            subprocess.PIPE,
            ANSIBLE_LIBRARY=f"{role}/library",
            ANSIBLE_ACTION_PLUGINS=f"{role}/action_plugins",
            ANSIBLE_MODULE_UTILS=f"{ROOT}/roles/_common/module_utils",
        )
    except OSError as error:
        warn(f"{module}: {error}")
        return lambda: dict.fromkeys(hosts, "")

    def failed_hosts() -> ModuleFailures:
        code, output = wait(process, MODULE_SECONDS)
        failed = [
            host for host in hosts if not re.search(rf"^{re.escape(host)} \| (SUCCESS|CHANGED)", output, re.MULTILINE)
        ]
        ending = f"timed out after {MODULE_SECONDS} s" if code is None else f"exit code {code}"
        message = [ending, *_errors(output)][-1]
        if failed:
            warn(f"{module}: {message}")
        return {
            host: message if re.search(rf"^{re.escape(host)} \| FAILED", output, re.MULTILINE) else ""
            for host in failed
        }

    return failed_hosts
