"""The command holdfast-deploy: playbooks, runbooks and the lab, from any folder."""

import os
import re
import shlex
import sys
import textwrap
from pathlib import Path
from typing import NoReturn

from .. import paths
from ..playbook import COLLECTIONS, ansible
from ..progress import Problem, answered
from . import extra_vars, init, site

NAME = "holdfast-deploy" if paths.INSTALLED else "bin/holdfast-deploy"
USAGE = f"""Deploys Holdfast, a replicated key-value service, onto Debian hosts.

Usage: {NAME} COMMAND ...

  init FOLDER                ask for what only you know, and write an inventory of one file
  vault-password             print where the vault's password is; make one the first time
  site -i FOLDER             deploy it all: makes what is missing, asks for what only you know, ends with a key through every zone
  PLAYBOOK -i FOLDER ...     run any playbook on the hosts of that inventory
  run RUNBOOK                print what a runbook is for. Read it first
  run RUNBOOK -i FOLDER ...  run it
  lab                        try it: five hosts as containers on this machine. lab --help says more
  where                      print the folder that holds playbooks, runbooks and roles

{{names}}

What follows a name goes to ansible-playbook as it is: --check, --diff, --limit HOST, -e NAME=VALUE.
Quote a value with spaces twice: -e 'reason="east lost power"'. A runbook's reason and key are literal text, never templates.
With other options than -i and -e, site is Ansible's own output too. --accept-host-keys takes new hosts' SSH keys without a question.
Variables ANSIBLE_* count, and what the inventory says. An ansible.cfg of yours does not."""

#: Where bin/vault-password makes the vault's password if the user names no other place.
PASSWORD = Path.home() / ".holdfast-vault-password"
#: With these a playbook reaches no host.
LOOKS = {"--help", "-h", "--version", "--syntax-check", "--list-hosts", "--list-tasks", "--list-tags"}


def main() -> int:
    command, *rest = sys.argv[1:] or ["--help"]
    return answered(lambda: _run(command, rest))


def _run(command: str, rest: list[str]) -> int:
    if command in ("-h", "--help", "help"):
        named = (f"{folder.capitalize()}: {_listed(folder)}" for folder in ("playbooks", "runbooks"))
        print(USAGE.format(names="\n".join(textwrap.fill(line, 100, subsequent_indent="  ") for line in named)))
    elif command == "where":
        print(paths.ROOT)
    elif command == "init":
        return init.main(rest, NAME)
    elif command in ("lab", "vault-password"):
        _become(paths.ROOT / "bin" / command, rest)
    elif command == "run" or command.startswith("runbooks/"):
        name, *rest = (rest or [""]) if command == "run" else [command, *rest]
        runbook = _file("runbooks", name)
        if rest:
            _check_quoting(runbook, rest)
            _keep_callback()
            _play(runbook, rest)
        print(_head(runbook))
    else:
        playbook = _file("playbooks", command)
        _check_inventory(rest)
        if playbook.stem == "site" and (given := site.understood(rest)):
            if (code := site.run(given, rest, NAME, os.environ | _environment(rest))) is not None:
                return code
            rest = [word for word in rest if word != "--accept-host-keys"]
        _play(playbook, rest)
    return 0


def _names(folder: str) -> list[str]:
    return sorted(path.stem for path in (paths.ROOT / folder).glob("*.yml"))


def _listed(folder: str) -> str:
    return ", ".join(_names(folder))


def _file(folder: str, given: str) -> Path:
    """`site`, `site.yml` and `playbooks/site.yml` are one: messages name it so."""
    name = given.removeprefix(f"{folder}/").removesuffix(".yml")
    if name in _names(folder):
        return paths.ROOT / folder / f"{name}.yml"
    if name in _names("runbooks"):
        raise Problem(f"{name} is a runbook", f"{NAME} run {name} prints what it is for")
    raise Problem(
        f"there is no {given!r} among the {folder}" if given else "which runbook?",
        f"name one of these: {_listed(folder)}. {NAME} --help says more",
    )


def _head(runbook: Path) -> str:
    """The comment at its beginning, with the command as it is typed here."""
    lines = []
    for line in runbook.read_text().splitlines():
        if not line.startswith("#"):
            break
        lines.append(line[2:])
    return re.sub(r"ansible-playbook runbooks/(\w+)\.yml", rf"{NAME} run \1", "\n".join(lines))


def _check_inventory(arguments: list[str]) -> None:
    named = "ANSIBLE_INVENTORY" in os.environ or any(re.match("--inv|-[^-]*i", word) for word in arguments)
    if not named and not LOOKS & set(arguments) and not os.access(paths.SSH_KEY, os.R_OK):
        raise Problem("no inventory is named, and you have no lab on this machine", f"add -i FOLDER; {NAME} init FOLDER makes one")


def _check_quoting(runbook: Path, arguments: list[str]) -> None:
    """Also catches what Ansible rejects before it loads our plugin: words that the shell split off, and unbalanced quotes."""
    if (fixed := extra_vars.corrected(arguments)) != arguments:
        cause = "an -e value has spaces or quotes that Ansible would not read as part of it. Nothing was changed"
        raise Problem(cause, f"{NAME} run {runbook.stem} {shlex.join(fixed)}", code=2)


def _keep_callback() -> None:
    """The user's own callback settings replace those of ansible.cfg, and our plugin is what keeps a reason or a key literal."""
    for name, ours in (
        ("ANSIBLE_CALLBACKS_ENABLED", ",holdfast_evidence"),
        ("ANSIBLE_CALLBACK_PLUGINS", f":{paths.ROOT}/plugins/callback"),
    ):
        if name in os.environ:
            os.environ[name] = os.environ[name] + ours if os.environ[name] else ours[1:]


def _play(playbook: Path, arguments: list[str]) -> NoReturn:
    _check_inventory(arguments)
    _become(ansible("ansible-playbook"), [str(playbook), *arguments])


def _become(program: Path, arguments: list[str]) -> NoReturn:
    """Go on as that program, in our own environment: signals, terminal and exit code are its own."""
    os.execve(program, [str(program), *arguments], os.environ | _environment(arguments))


def _environment(arguments: list[str]) -> dict[str, str]:
    """What programs of ours are given beside the user's own variables."""
    ours = {
        "PATH": f"{paths.VENV}/bin:{os.environ.get('PATH', os.defpath)}",
        "ANSIBLE_CONFIG": f"{paths.ROOT}/ansible.cfg",
        "HOLDFAST_LAB_STATE": str(paths.STATE),  # whole, whatever folder a program of the lab is in
    }
    asked = any(re.match("--(ask-)?vault|-[^-]*J", word) for word in arguments)
    if not asked and not {"ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_VAULT_IDENTITY_LIST"} & set(os.environ) and os.access(PASSWORD, os.R_OK):
        ours["ANSIBLE_VAULT_PASSWORD_FILE"] = str(PASSWORD)
    return ours | COLLECTIONS
