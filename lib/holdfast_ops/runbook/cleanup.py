"""What happens on the hosts after a run has ended: the rollback, and single modules such as the one that releases the lock.

No play runs after one that failed, so each of these is a new Ansible process with the operator's inventory and variables.
"""

import dataclasses
import json
import re
import shlex
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from . import declaration
from .child import Launcher, wait

ROOT = Path(__file__).resolve().parents[3]
PLAYBOOK, ROLLBACK_SECONDS, MODULE_SECONDS = "put_back.yml", 600, 90


@dataclasses.dataclass(frozen=True)
class Undo:
    """A role's entry point that undoes a change on these hosts."""

    what: dict[str, Any]
    become: bool
    hosts: list[str]

    @property
    def always(self) -> bool:
        """Whether this undo step runs even after phase 5 Switch has begun. Such steps only remove temporary resources."""
        return bool(self.what.get("always"))


def remember(undo: list[Undo], host: str, what: dict[str, Any], become: bool) -> None:
    """Register an undo step for a host. Hosts with the same step are rolled back together."""
    for known in undo:
        if (known.what, known.become) == (what, become):
            if host not in known.hosts:
                known.hosts.append(host)
            return
    undo.append(Undo(what, become, [host]))


class LiteralDumper(yaml.SafeDumper):
    """Tags strings that contain Jinja delimiters as !unsafe, so that Ansible does not render values such as `reason` a second time."""


LiteralDumper.add_representer(
    str, lambda dumper, text: dumper.represent_scalar("!unsafe", text) if re.search(r"\{[{%#]", text) else dumper.represent_str(text)
)


def write(file: Path, undo: list[Undo], declared: Any) -> None:
    """Write the rollback playbook, last change first. It can be run again once unreachable hosts are back."""
    plays = []
    for one in reversed(undo):
        role = {"name": one.what["role"], "tasks_from": one.what["tasks_from"], "rolespec_validate": False}
        task = {
            "name": f"Undo {role['name']}, {role['tasks_from']}",
            "ansible.builtin.include_role": role,
            "vars": one.what.get("vars", {}),
        }
        play = {"name": "Roll back the run's changes", "hosts": one.hosts, "gather_facts": False, "become": one.become}
        if serial := one.what.get("serial"):  # for steps that would cause an outage on all hosts at once
            play["serial"] = serial
        plays.append(play | {"tasks": [task]})
    if declared:  # so that the rollback normalizes the arguments as the run did
        plays[0]["vars"] = {declaration.VARIABLE: declared}
    plain = json.loads(json.dumps(plays))  # PyYAML cannot dump Ansible's str subclasses
    file.write_text(yaml.dump(plain, Dumper=LiteralDumper, sort_keys=False, width=140))
    for name in ("group_vars", "callback_plugins"):  # link these so that the rollback gets a runbook's variables and settings
        if not (link := file.with_name(name)).is_symlink():
            link.symlink_to(ROOT / "playbooks" / name)


def roll_back(launcher: Launcher, directory: Path, undo: list[Undo], unreachable: set[str], declared: Any) -> str:
    """Run the rollback. Returns instructions for the operator if it is incomplete, else an empty string."""
    file, log = directory / PLAYBOOK, directory / "put_back.log"
    skipped = {host for one in undo for host in one.hosts} & unreachable
    limit = ["--limit", ":".join(["all", *(f"!{host}" for host in sorted(skipped))])] if skipped else []
    causes = [f"{', '.join(sorted(skipped))} did not answer"] if skipped else []
    try:
        write(file, undo, declared)
        with log.open("w") as output:
            code, _ = wait(launcher.start("ansible-playbook", [str(file), *limit], output), ROLLBACK_SECONDS)
        if code != 0:
            causes.append(f"it {f'timed out after {ROLLBACK_SECONDS} s' if code is None else 'failed'}, see {log}")
    except OSError as error:
        causes.append(str(error))
    if not causes:
        return ""
    retry_command = shlex.join(["ansible-playbook", str(file)])
    return f"The rollback is INCOMPLETE: {'; '.join(causes)}. Fix that, then run {retry_command} with this run's options."


def start_module(
    launcher: Launcher, warn: Callable[[str], None], hosts: list[str], become: bool, module: str, arguments: dict[str, str]
) -> Callable[[], list[str]]:
    """Start a module or action of role `evidence`. The returned function waits for it, and returns the hosts on which it failed.

    This uses no thread, because it also runs in exit handlers.
    """
    if not hosts:
        return list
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
        return lambda: hosts

    def failed_hosts() -> list[str]:
        code, output = wait(process, MODULE_SECONDS)
        failed = [host for host in hosts if not re.search(rf"^{re.escape(host)} \| (SUCCESS|CHANGED)", output, re.MULTILINE)]
        if failed:
            ending = f"timed out after {MODULE_SECONDS} s" if code is None else f"exit code {code}"
            errors = re.findall(r"^\[ERROR\]: (.*)", output, re.MULTILINE)
            warn(f"{module}: {errors[-1][:400] if errors else ending}")
        return failed

    return failed_hosts
