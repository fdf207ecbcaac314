"""Options of ansible-playbook that have no effect: repeated ones, and a --limit that leaves a playbook no host."""

import argparse
import contextlib
import json
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ansible import context
from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.splitter import parse_kv, split_args


def repeated(arguments: Sequence[str]) -> Iterator[str]:
    """Ansible keeps the last value of an option that takes one, and of a variable in -e. No value is shown."""
    for name, values in (_single_options(arguments) | _extra_variables()).items():
        if any(value != values[-1] for value in values):
            yield f"{name} was given more than once. Only the last one counts."


def _single_options(arguments: Sequence[str]) -> dict[str, list[Any]]:
    """Parse the arguments again, with a copy of Ansible's options in which every value is kept."""
    cli = PlaybookCLI(["ansible-playbook"])
    cli.init_parser()
    parser, single = argparse.ArgumentParser(add_help=False), []
    for action in cli.parser._actions:
        if action.option_strings:
            name = max(action.option_strings, key=len)
            parser.add_argument(*action.option_strings, dest=name, action="count" if action.nargs == 0 else "append")
            if isinstance(action, argparse._StoreAction):
                single.append(name)
    with contextlib.suppress(SystemExit):  # the arguments of a program that embeds Ansible must not stop the run
        given = vars(parser.parse_known_args(arguments)[0])
        return {name: given[name] for name in single if given[name]}
    return {}


def _extra_variables() -> dict[str, list[Any]]:
    """Files are left out, because overriding one of their values is normal."""
    found: dict[str, list[Any]] = {}
    for text in context.CLIARGS.get("extra_vars") or ():
        pairs = []
        if text.startswith("{"):
            with contextlib.suppress(ValueError):  # YAML
                pairs = list(json.loads(text).items())
        elif not text.startswith(("@", "[")):
            pairs = [pair for word in split_args(text) if "=" in word for pair in parse_kv(word).items()]
        for name, value in pairs:
            found.setdefault(f"-e {name}", []).append(value if isinstance(value, str) else json.dumps(value))
    return found


def outside_limit(playbook: Path, patterns: Sequence[str], inventory: Any) -> Iterator[str]:
    """Ansible skips a play whose hosts are all outside --limit, and exits with 0. `patterns` are the plays' `hosts`."""
    if not context.CLIARGS.get("subset"):
        return
    groups = inventory.get_groups_dict()
    wanted = {host for word in re.findall(r"\w+", " ".join(patterns)) for host in groups.get(word, ())}
    if wanted and not wanted & {host.name for host in inventory.get_hosts()}:
        yield f"{playbook.stem} does NOTHING, because --limit selects none of its hosts: {', '.join(sorted(wanted))}."
    elif "localhost" in patterns and not inventory.get_hosts("localhost"):
        yield f"{playbook.stem} reports NO RESULT, because --limit leaves out localhost. Run it without --limit."
