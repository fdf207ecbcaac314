"""What happens on the hosts after a run has ended: the rollback, and single modules such as the one that releases the lock.

No play runs after one that failed, so each of these is a new Ansible process with the operator's inventory and variables.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml
from ansible import context

ROOT = Path(__file__).resolve().parents[2]
PLAYBOOK, ROLLBACK_SECONDS = "put_back.yml", 600


@dataclasses.dataclass(frozen=True)
class Undo:
    """A role's entry point that undoes a change on these hosts."""

    what: dict[str, Any]
    become: bool
    hosts: list[str]

    @property
    def always(self) -> bool:
        """Whether it also runs after the switch has begun, because it only removes temporary resources."""
        return bool(self.what.get("always"))


def remember(undo: list[Undo], host: str, what: dict[str, Any], become: bool) -> None:
    """Hosts with the same undo step are rolled back together."""
    for known in undo:
        if (known.what, known.become) == (what, become):
            if host not in known.hosts:
                known.hosts.append(host)
            return
    undo.append(Undo(what, become, [host]))


class LiteralDumper(yaml.SafeDumper):
    """Writes values that were rendered once already, such as an operator's reason, so that Ansible does not render them again."""


LiteralDumper.add_representer(
    str, lambda dumper, text: dumper.represent_scalar("!unsafe", text) if re.search(r"\{[{%#]", text) else dumper.represent_str(text)
)


def write(file: Path, undo: list[Undo]) -> None:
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
        if serial := one.what.get("serial"):  # where all at once would leave nobody to serve
            play["serial"] = serial
        plays.append(play | {"tasks": [task]})
    plain = json.loads(json.dumps(plays))  # Ansible's own kinds of text are none to YAML
    file.write_text(yaml.dump(plain, Dumper=LiteralDumper, sort_keys=False, width=140))
    if not (given := file.with_name("group_vars")).is_symlink():  # what the roles are given, as beside the runbooks
        given.symlink_to(ROOT / "playbooks/group_vars")


def roll_back(directory: Path, undo: list[Undo], unreachable: set[str]) -> str:
    """Returns what the operator must do if the rollback is incomplete, else nothing."""
    file, log = directory / PLAYBOOK, directory / "put_back.log"
    away = {host for one in undo for host in one.hosts} & unreachable
    limit = ["--limit", ":".join(["all", *(f"!{host}" for host in sorted(away))])] if away else []
    command = [str(Path(sys.argv[0]).with_name("ansible-playbook")), str(file), *_options(), *limit]
    env = os.environ | {"ANSIBLE_CALLBACKS_ENABLED": "holdfast_evidence", "ANSIBLE_NOCOLOR": "1"}
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        write(file, undo)
        with log.open("w") as output:
            done = subprocess.run(command, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=ROLLBACK_SECONDS)
        if done.returncode == 0 and not away:
            return ""
    why = f"{', '.join(sorted(away))} did not answer" if away else f"see {log}"
    again = shlex.join(["ansible-playbook", str(file)])
    return f"The rollback is INCOMPLETE: {why}. Fix that, then run {again} with this run's -i and -e options."


def run_module(hosts: list[str], become: bool, module: str, arguments: dict[str, str]) -> list[str]:
    """Run a module or action of role `evidence`; returns the hosts on which it did not succeed."""
    return start_module(hosts, become, module, arguments)()


def start_module(hosts: list[str], become: bool, module: str, arguments: dict[str, str]) -> Callable[[], list[str]]:
    """The same in the background; returns the function that waits for it. No thread, because this also runs in exit handlers."""
    if not hosts:
        return list
    command = [str(Path(sys.argv[0]).with_name("ansible")), ",".join(hosts), *_options(), *(["--become"] if become else [])]
    command += ["-m", module, "-a", json.dumps(arguments)]
    env = os.environ | {
        "ANSIBLE_LIBRARY": f"{ROOT}/roles/evidence/library",
        "ANSIBLE_ACTION_PLUGINS": f"{ROOT}/roles/evidence/action_plugins",
    }
    try:
        process = subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    except OSError:
        return lambda: hosts

    def wait() -> list[str]:
        try:
            output = process.communicate(timeout=90)[0]
        except subprocess.TimeoutExpired:
            process.kill()
            return hosts
        return [host for host in hosts if not re.search(rf"^{re.escape(host)} \| (SUCCESS|CHANGED)", output, re.MULTILINE)]

    return wait


def _options() -> list[str]:
    lists = {"-i": "inventory", "-e": "extra_vars", "--vault-password-file": "vault_password_files", "--vault-id": "vault_ids"}
    given = [part for option, name in lists.items() for value in context.CLIARGS.get(name) or () for part in (option, str(value))]
    single = {"-u": "remote_user", "--private-key": "private_key_file"}
    return given + [part for option, name in single.items() if context.CLIARGS.get(name) for part in (option, str(context.CLIARGS[name]))]
