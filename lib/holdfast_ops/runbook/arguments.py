"""Checks and normalizes the -e arguments of a runbook before its first task.

Free text stays literal, common spellings become the one that the runbooks test for, and a mistake that would silently
widen the run is refused. Everything else given with -e is left as it is, templates included.
"""

import datetime
import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from . import extra_vars
from .argument_forms import BOOLEANS
from .declaration import COMMON, Argument

#: The types of the standard names. Roles read these directly, so they are normalized in every runbook, declared or not.
STANDARD = {
    **dict.fromkeys(extra_vars.TEXT, "text"),
    **dict.fromkeys(("drill", "write", "reboot"), "boolean"),
    **dict.fromkeys(("by", "face", "fault", "mode", "renew", "replay", "restore_from", "stage"), "keyword"),
    **dict.fromkeys(("only", "gone"), "list"),
    **dict.fromkeys(("host", "out", "back"), "part"),
}
#: Arguments that restrict a run. A runbook that ignored one would do more than the operator asked for.
RESTRICTING = {
    "abandon",
    "by",
    "drill",
    "face",
    "host",
    "key",
    "mode",
    "node",
    "only",
    "prefix",
    "stage",
    "to",
    "undo",
    "write",
}
DRY_RUN = {"check", "check_mode", "dry_run", "dryrun"}
SYNONYMS = {"limit": "host", "version": "to"}
#: Role variables that only look like a misspelt argument.
NOT_TYPOS = {"drill_zones"}

#: A function that returns each host's other names (its addresses and zone), by inventory name.
Aliases = Callable[[], Mapping[str, Sequence[str]]]


def refusal(
    command: Sequence[str], given: Mapping[str, Any], runbook: Path, declared: Mapping[str, Argument] | None
) -> str:
    """Why the run must not start, with the fix; empty if it may.

    `given` holds the -e options as Ansible parsed them.
    """
    if (fixed := extra_vars.corrected(command)) != list(command):
        return (
            "An -e value has spaces or quotes that Ansible would not read as part of it. Quote it:\n"
            f"  {shlex.join(fixed)}"
        )
    if "_raw_params" in given:
        return (
            f"-e {shlex.quote(str(given['_raw_params']))} is not NAME=VALUE, so Ansible would ignore it. "
            "Write, for example, -e to=west."
        )
    for name, kind in _types(declared or {}).items():
        if kind == "text" and isinstance(given.get(name), bool | float | list | dict | datetime.date):
            return f"""{name} was read as {given[name]!r}, not as text. Put it in quotes: -e '{{"{name}": "..."}}'"""
    if len({str(given[name]).strip().lower() for name in ("mode", "face") if given.get(name)}) > 1:
        return (
            f"-e mode={given['mode']} conflicts with -e face={given['face']}. face is an alias of mode: "
            "give only one of them."
        )
    names = _undeclared_names(runbook) if declared is None else {*declared, *COMMON}
    taken = names.union(COMMON, {"mode", "face"} if names & {"mode", "face"} else ())
    return (
        " ".join(filter(None, (_ignored(name, value, taken, runbook) for name, value in given.items())))
        if names
        else ""
    )


def normalized(given: Mapping[str, Any], aliases: Aliases, declared: Mapping[str, Argument]) -> dict[str, Any]:
    """Return replacements for the arguments in `given`: free text as literal strings, and other values in their
    standard spelling.
    """
    changed: dict[str, Any] = {}
    types = _types(declared)
    for name, value in given.items():
        if types.get(name) == "text":
            if isinstance(value, str | int | None):
                changed[name] = _literal("" if value is None else str(value))
        elif (
            not re.search(r"\{[{%#]", str(value)) and (usual := _usual(name, types.get(name), value, aliases)) != value
        ):
            changed[name] = usual
    # `confirm` may repeat one of these
    for name in (name for name, kind in types.items() if kind in ("keyword", "host", "part")):
        if name in changed and given[name] == given.get("confirm") not in (given.get("key"), given.get("prefix")):
            changed["confirm"] = changed[name]
    if given.get("mode"):  # runbooks and roles read it as `face`
        changed["face"] = changed.get("mode", given["mode"])
    return changed


def _types(declared: Mapping[str, Argument]) -> dict[str, str]:
    return STANDARD | {name: argument.type for name, argument in declared.items() if argument.type != "string"}


def _literal(text: str) -> str:
    """Copy the string without Ansible's "trusted as template" tag, so that it is never rendered."""
    return "".join(list(text))


def _usual(name: str, kind: str | None, value: Any, aliases: Aliases) -> Any:
    word = str(value).strip().lower()
    if kind == "boolean" and word in BOOLEANS and not isinstance(value, bool):
        return BOOLEANS[word]
    if kind == "keyword" and isinstance(value, str):
        return word
    if kind == "list" and isinstance(value, str | list):
        items = re.findall(r"[^\s,\[\]'\"]+", word)
        return ",".join(item.replace("-", "_") if name == "only" else item for item in items)
    if kind in ("host", "part") and isinstance(value, str):
        host, slash, container = value.strip().partition("/")
        return _host(host, aliases()) + slash + container.lower()
    return value


def _host(typed: str, aliases: Mapping[str, Sequence[str]]) -> str:
    """Resolve a host's name, short name, address or zone to its inventory name.

    If no host or several hosts match, return `typed` unchanged for the runbook to reject.
    """
    wanted = typed.lower().removesuffix(".")
    found = [
        name
        for name, others in aliases.items()
        if wanted in (word.lower() for word in (name, name.partition(".")[0], *others))
    ]
    return found[0] if len(found) == 1 and typed not in aliases else typed


def _undeclared_names(runbook: Path) -> set[str]:
    """An operator's runbook for Holdfast 0.2 names its arguments only in its header.

    It must still refuse, say, -e dry_run=true.
    """
    header = re.match(r"(?:#.*\n)*", runbook.read_text())
    return set(re.findall(r'\b([a-z_]+)(?:=|": )', header[0] if header else ""))


def _ignored(name: str, value: Any, taken: set[str], runbook: Path) -> str:
    """Return an error message if `name` looks like a runbook argument that this runbook would ignore, else an empty
    string.
    """
    if (
        name in taken | NOT_TYPOS
        or value in ("", None)
        or (name == "drill" and BOOLEANS.get(str(value).lower()) == "false")
    ):
        return ""
    word = name.lower().replace("-", "_")
    if word in DRY_RUN:
        return f"-e {name} would be ignored, and the run would be real. For a dry run use --check."
    if name in RESTRICTING or name not in extra_vars.PLAIN:
        meant = [
            known
            for known in sorted(taken | RESTRICTING)
            if SYNONYMS.get(word) == known or _one_typo_apart(word, known)
        ]
        if name not in RESTRICTING and (here := [known for known in meant if known in taken]):
            return f"{runbook.name} has no argument {name}. Did you mean -e {here[0]}=...?"
        if meant:
            return (
                f"{runbook.name} has no argument {name} and would run without it. "
                f"Its arguments are {', '.join(sorted(taken))}."
            )
    return ""


def _one_typo_apart(one: str, other: str) -> bool:
    """Whether the words differ by at most one inserted, deleted or replaced letter, or one swap of adjacent letters."""
    at = next(
        (index for index, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), min(len(one), len(other))
    )
    one, other = one[at:], other[at:]
    return one[1:] in (other, other[1:]) or one == other[1:] or one[1::-1] + one[2:] == other
