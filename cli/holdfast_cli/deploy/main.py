"""The `holdfast-deploy` command: runs playbooks, runbooks and the lab from any directory."""

import argparse
import itertools
import os
import re
import shlex
import sys
import textwrap
import time
from pathlib import Path
from typing import NoReturn

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem
from holdfast_ops.runbook import extra_vars
from holdfast_ops.version import version

from ..playbook import COLLECTIONS, with_progress
from ..progress import answered
from . import ansible_variables, init, kit, move_state, report, site, upkeep

NAME = "holdfast-deploy" if paths.INSTALLED else "bin/holdfast-deploy"
COMMANDS = {
    "init": "create an inventory, prompting for hosts, networks and the backup target: init FOLDER",
    "site": "deploy everything, then test a write and a read through every zone: site -i INVENTORY",
    "run": "run a runbook: run RUNBOOK -i INVENTORY ...; run RUNBOOK --help describes it",
    "token": "add, list or revoke client tokens: token add NAME -i INVENTORY --role write --prefix billing/",
    "upkeep": "for a scheduler: if healthy, update the images, deploy and verify: upkeep -i INVENTORY",
    "report": "write a period's recovery evidence for an auditor: report -i INVENTORY --from DAY --to DAY",
    "move-state": "move an older deployment's CA and token into its inventory, to share them: move-state -i INVENTORY",
    "kit": "print the recovery kit, which contains secrets: kit -i INVENTORY",
    "fetch-inventory": "download a lost inventory from the backup repository: fetch-inventory KIT FOLDER",
    "lab": "try Holdfast on five containers on this machine; see lab --help",
    "vault-password": "print the path of the vault password file, creating the file if needed",
    "where": "print the directory that contains the playbooks, runbooks and roles",
}
NOTES = """Any playbook is also a command: %(prog)s health -i INVENTORY

{playbooks}
{runbooks}

Options after a playbook or runbook go to ansible-playbook unchanged: --check, --diff, --limit HOST,
-e NAME=VALUE. ANSIBLE_* variables apply; your own ansible.cfg does not. HOLDFAST_SSH_KEY names
your private key, if it is not where the inventory says.

site generates missing secrets and prompts for unknown SSH host keys (--accept-host-keys skips that)
and the sudo password. With options other than -i and -e it shows Ansible's own output."""
RUN_NOTES = """{runbooks}

Prints a line for each phase, then the result. Ansible's output goes to a log, or to the terminal
with -v or --diff. --check is a dry run. The exit code is that of ansible-playbook.

Quote a value that has spaces twice: -e 'reason="east lost power"'. A reason or a key is literal
text, never a template."""

#: The default vault password file, as in bin/vault-password.
PASSWORD = Path.home() / ".holdfast-vault-password"
#: Runs `token` in the virtual environment: it needs libraries that this process may lack. The first argument is the
#: import bootstrap.
WITH_LIBRARIES = """import runpy, sys; runpy.run_path(sys.argv[1])
from holdfast_cli.deploy import tokens; sys.exit(tokens.main(sys.argv[2], sys.argv[3:]))"""
#: Likewise for a runbook's arguments, because reading them needs PyYAML.
ARGUMENT_HELP = """import runpy, sys; runpy.run_path(sys.argv[1])
from holdfast_ops.runbook import declaration; declaration.print_help(sys.argv[2])"""
TOKEN_ACTIONS = ("add", "list", "revoke")
#: With these options ansible-playbook contacts no host, so no inventory is required.
OFFLINE_OPTIONS = {"--help", "-h", "--version", "--syntax-check", "--list-hosts", "--list-tasks", "--list-tags"}


def main() -> int:
    return answered(lambda: _run(sys.argv[1:] or ["help"]))


def _parser() -> argparse.ArgumentParser:
    listed = {
        folder: textwrap.fill(f"{folder}: {_listed(folder)}", 100, subsequent_indent="  ")
        for folder in ("playbooks", "runbooks")
    }
    parser = Parser(
        NAME,
        description="Deploy and operate Holdfast, a replicated key-value service, on Debian hosts.",
        epilog=NOTES.format(**listed),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--version", action="store_true", help="show the version and exit")
    commands = parser.add_subparsers(title="commands", dest="command", metavar="COMMAND")
    for name, text in COMMANDS.items():
        commands.add_parser(name, help=text, formatter_class=argparse.RawDescriptionHelpFormatter)
    run = commands.choices["run"]
    run.usage, run.epilog = "%(prog)s RUNBOOK [-i INVENTORY -e NAME=VALUE ...]", RUN_NOTES.format(**listed)
    run.add_argument(
        "runbook",
        nargs="?",
        default="",
        metavar="RUNBOOK",
        help="with --help or no options, print when and how to use it",
    )
    return parser


def _run(words: list[str]) -> int:
    """Dispatch the command.

    Only the command and the runbook's name are parsed here: the rest belongs to the program that runs next.
    """
    if words[0] == "help":
        words = ["--help"]
    elif words[0].startswith("runbooks/"):
        words = ["run", *words]
    if words[0] not in (*COMMANDS, "-h", "--help", "--version"):
        return _playbook(words[0], words[1:])
    own = 2 if words[0] == "run" else 1
    given, rest = _parser().parse_known_args(words[:own])[0], words[own:]
    if given.version:
        print(f"holdfast-deploy {version()}")
    elif given.command == "where":
        print(paths.ROOT)
    elif given.command == "init":
        return init.main(rest, NAME)
    elif given.command == "move-state":
        return move_state.main(rest, NAME, os.environ | _environment(rest))
    elif given.command == "site":
        return _playbook("site", rest)
    elif given.command == "upkeep":
        return upkeep.main(rest, NAME)
    elif given.command == "report":
        return report.main(rest, NAME, os.environ | _environment(rest))
    elif given.command == "token":
        _check_token_action(rest)
        _exec(ansible("python"), ["-P", "-c", WITH_LIBRARIES, f"{paths.ROOT}/lib/bootstrap.py", NAME, *rest])
    elif given.command == "kit":
        return kit.print_kit(rest, NAME, os.environ | _environment(rest))
    elif given.command == "fetch-inventory":
        return kit.fetch_inventory(rest, NAME, PASSWORD)
    elif given.command == "run":
        _runbook(given.runbook, rest)
    else:
        _exec(paths.ROOT / "bin" / given.command, rest)
    return 0


def _playbook(name: str, rest: list[str]) -> int:
    playbook = _file("playbooks", name)
    if playbook.stem == "tokens":
        _check_no_token_action(rest)
    _check_inventory(rest)
    if playbook.stem == "site" and (given := site.understood(rest)):
        if (code := site.run(given, rest, NAME, os.environ | _environment(rest))) is not None:
            return code
        rest = [word for word in rest if word != "--accept-host-keys"]
        _warn_of_plain_site("the inventory could not be evaluated")
    elif playbook.stem == "site" and (names := site.other_variables()) and not OFFLINE_OPTIONS & set(rest):
        _warn_of_plain_site(f"the environment sets {', '.join(names)}")
    return _play(playbook, rest)


def _warn_of_plain_site(reason: str) -> None:
    print(f"WARNING: site skips its host checks and smoke test, because {reason}.", file=sys.stderr)


def _runbook(name: str, rest: list[str]) -> None:
    runbook = _file("runbooks", name)
    if rest and not {"-h", "--help"} & set(rest):
        _check_quoting(runbook, rest)
        if runbook.stem == "recover":
            rest = kit.trust_new_hosts(rest, os.environ | _environment(rest))
        _drop_unfit_variables()
        os.environ["HOLDFAST_COMMAND"] = f"{NAME} run {runbook.stem} {shlex.join(rest)}"
        if "ANSIBLE_STDOUT_CALLBACK" not in os.environ:
            log = paths.RUN_LOGS / f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-{runbook.stem}.log"
            os.environ.update(with_progress(log))
        _play(runbook, rest)
    print(_header(runbook), end="\n\n", flush=True)
    if (python := paths.VENV / "bin/python").exists():
        _exec(python, ["-P", "-c", ARGUMENT_HELP, f"{paths.ROOT}/lib/bootstrap.py", str(runbook)])
    print(f"Its arguments are declared at the top of {runbook}.")


def _names(folder: str) -> list[str]:
    return sorted(path.stem for path in (paths.ROOT / folder).glob("[!_]*.yml"))


def _listed(folder: str) -> str:
    return ", ".join(_names(folder))


def _file(folder: str, given: str) -> Path:
    """Resolve a playbook or runbook.

    Accepts `site`, `site.yml` and `playbooks/site.yml`, because messages use these forms.
    """
    name = given.removeprefix(f"{folder}/").removesuffix(".yml")
    if name in _names(folder):
        return paths.ROOT / folder / f"{name}.yml"
    if name in _names("runbooks"):
        raise Problem(f"{name} is a runbook, not a playbook", f"{NAME} run {name} describes it")
    if name in (*_names("playbooks"), *COMMANDS) and folder == "runbooks":
        raise Problem(f"{name} is not a runbook", f"leave out run: {NAME} {name}")
    raise Problem(
        f"there is no {given!r} among the {folder}" if given else "no runbook was given",
        f"choose one of {_listed(folder)}; see {NAME} --help",
    )


def _header(runbook: Path) -> str:
    """The runbook's header comment, with its commands rewritten to use this program's name."""
    lines = itertools.takewhile(lambda line: line.startswith("#"), runbook.read_text().splitlines())
    return re.sub(
        r"(?:ansible-playbook runbooks/|holdfast-deploy run )(\w+)(?:\.yml)?",
        rf"{NAME} run \1",
        "\n".join(line[2:] for line in lines),
    )


def _check_inventory(arguments: list[str]) -> None:
    named = "ANSIBLE_INVENTORY" in os.environ or any(re.match("--inv|-[^-]*i", word) for word in arguments)
    if not named and not OFFLINE_OPTIONS & set(arguments) and not os.access(paths.SSH_KEY, os.R_OK):
        raise Problem(
            "no inventory was given, and you have no lab on this machine",
            f"add -i INVENTORY; {NAME} init FOLDER creates one",
        )


def _token_action_first(arguments: list[str]) -> list[str]:
    """The arguments, with the action of `token` moved to the front. Empty if they have none."""
    for index, (before, word) in enumerate(itertools.pairwise(["", *arguments])):
        if word in TOKEN_ACTIONS and ("=" in before or not before.startswith("-")):  # not an option's value
            return [word, *arguments[:index], *arguments[index + 1 :]]
    return []


def _check_no_token_action(arguments: list[str]) -> None:
    if meant := _token_action_first(arguments):
        raise Problem(
            f"tokens only deploys the tokens; {meant[0]} belongs to token", f"{NAME} token {shlex.join(meant)}"
        )


def _check_token_action(arguments: list[str]) -> None:
    if not arguments or not arguments[0].startswith("-") or arguments[0].startswith(("-h", "--h")):
        return
    cause = f"token must be followed by one of {', '.join(TOKEN_ACTIONS)}"
    if meant := _token_action_first(arguments):
        raise Problem(cause, f"{NAME} token {shlex.join(meant)}", code=2)
    raise Problem(cause, f"to deploy the tokens instead, run {NAME} tokens {shlex.join(arguments)}", code=2)


def _check_quoting(runbook: Path, arguments: list[str]) -> None:
    """Refuse badly quoted -e values.

    Ansible would reject stray words and unbalanced quotes before our plugin could explain them.
    """
    if (fixed := extra_vars.corrected(arguments)) != arguments:
        cause = "an -e value has spaces or quotes that Ansible would not read as part of it. Nothing was changed"
        raise Problem(cause, f"{NAME} run {runbook.stem} {shlex.join(fixed)}", code=2)


def _drop_unfit_variables() -> None:
    for name in ansible_variables.NOT_FOR_RUNBOOKS:
        if os.environ.pop(name, ""):
            print(f"WARNING: runbooks ignore {name}.", file=sys.stderr)


def _play(playbook: Path, arguments: list[str]) -> NoReturn:
    _check_inventory(arguments)
    _exec(ansible("ansible-playbook"), [str(playbook), *arguments])


def _exec(program: Path, arguments: list[str]) -> NoReturn:
    """Replace this process with `program`, which then owns the signals, terminal and exit code."""
    os.execve(program, [str(program), *arguments], os.environ | _environment(arguments))


def _environment(arguments: list[str]) -> dict[str, str]:
    """The environment variables to add for the programs that we start."""
    ours = {
        "PATH": f"{paths.VENV}/bin:{os.environ.get('PATH', os.defpath)}",
        "ANSIBLE_CONFIG": f"{paths.ROOT}/ansible.cfg",
        "HOLDFAST_LAB_STATE": str(paths.STATE),  # absolute, so that it is valid in any working directory
    }
    has_vault_option = any(re.match("--(ask-)?vault|-[^-]*J", word) for word in arguments)
    if (
        not has_vault_option
        and not {"ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_VAULT_IDENTITY_LIST"} & set(os.environ)
        and os.access(PASSWORD, os.R_OK)
    ):
        ours["ANSIBLE_VAULT_PASSWORD_FILE"] = str(PASSWORD)
    return ours | COLLECTIONS | ansible_variables.extended(os.environ)
