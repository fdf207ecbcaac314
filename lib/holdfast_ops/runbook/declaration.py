"""The arguments and properties that a runbook declares in its first play, and the help text that follows."""

import dataclasses
import textwrap
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, TypedDict

import yaml

VARIABLE, PROPERTIES = "runbook_arguments", "runbook_properties"
#: Each type, with its placeholder in help and error messages.
TYPES = {
    "string": "",
    "text": "",
    "keyword": "",
    "list": "",
    "boolean": "true|false",
    "duration": "<600 or 10m>",
    "timestamp": "<time>",
    "version": "<version>",
    "region": "<region>",
    "host": "<host>",
    "part": "<host>[/<container>]",
}


@dataclasses.dataclass(frozen=True)
class Argument:
    """One -e argument. docs/runbook-engine.md describes the fields."""

    name: str
    help: str
    type: str = "string"
    choices: Sequence[str] = ()
    groups: Sequence[str] = ("zones",)
    metavar: str = ""
    required: bool = False
    nonempty: bool = False
    instead_of: str = ""
    requires: Sequence[str] = ()
    when: str = ""

    def usage(self, found: Sequence[str] = ()) -> str:
        """Format it as NAME=VALUES. `found` are the inventory's values, which replace the placeholder."""
        placeholder = "" if self.type == "boolean" and self.choices else self.metavar or TYPES[self.type]
        values = "|".join(filter(None, [*self.choices, *(found or [placeholder])])) or f"<{self.name}>"
        return f"{self.name}={values}{',...' if self.type == 'list' else ''}"


#: Every runbook accepts these. Role evidence checks them.
COMMON = {
    "reason": Argument(
        "reason", "an explanation or ticket for the record, at least 8 characters", metavar='"..."', required=True
    ),
    "confirm": Argument("confirm", "answer the confirmation prompt, if there is one", metavar="<name>"),
    "take_over_lock": Argument("take_over_lock", "take over the lock of a dead run", metavar="<holder>"),
}


def parse(declared: Any) -> dict[str, Argument]:
    """Read the value of VARIABLE. Raises ValueError for a mistake in it, which would otherwise turn a check off."""
    if not isinstance(declared, Mapping):
        raise ValueError(f"{VARIABLE} must map names to arguments, or be {{}}")
    for name, fields in declared.items():
        if mistake := _mistake(fields, set(declared)):
            raise ValueError(f"{VARIABLE}.{name}: {mistake}")
    return {name: Argument(name, **fields) for name, fields in declared.items()}


class Properties(TypedDict):
    """How the engine treats a runbook. docs/runbook-engine.md describes the fields."""

    emergency: bool
    applies_inventory: bool
    needs_current_checkout: bool


def parse_properties(declared: Any) -> Properties:
    """Read the value of PROPERTIES. Raises ValueError for a mistake in it."""
    names = Properties.__annotations__
    is_valid = isinstance(declared, Mapping) and all(key in names and type(declared[key]) is bool for key in declared)
    if not is_valid:
        raise ValueError(f"{PROPERTIES} must map any of {', '.join(names)} to true or false")
    emergency, applies = declared.get("emergency", False), declared.get("applies_inventory", False)
    return {
        "emergency": emergency,
        "applies_inventory": applies,
        "needs_current_checkout": declared.get("needs_current_checkout", applies and not emergency),
    }


def _mistake(fields: Any, names: set[str]) -> str:
    if not isinstance(fields, Mapping) or "help" not in fields:
        return "help is required"
    defaults = {field.name: field.default for field in dataclasses.fields(Argument)[2:]} | {"help": ""}
    for field, value in fields.items():
        if field not in defaults:
            return f"{field} is not one of {', '.join(defaults)}; quote a help text that has a comma"
        if isinstance(defaults[field], tuple):
            if not (isinstance(value, list) and all(isinstance(item, str) for item in value)):
                return f"{field} must be a list of strings"
        elif not isinstance(value, type(defaults[field])):
            return f"{field} must be a {type(defaults[field]).__name__}"
    argument = Argument("", **fields)
    if argument.type not in TYPES:
        return f"{argument.type} is not one of {', '.join(TYPES)}"
    if argument.type in ("keyword", "list") and any(choice != choice.lower() for choice in argument.choices):
        return "choices must be in lower case"
    others = {other.partition("=")[0] for other in (argument.instead_of, argument.when, *argument.requires) if other}
    return f"{', '.join(sorted(others - names))} is not declared" if others - names else ""


class AnyTagLoader(yaml.SafeLoader):
    """Reads past Ansible's tags, such as !vault and !unsafe."""


AnyTagLoader.add_multi_constructor("!", lambda _loader, _tag, node: str(node.value))


def load(runbook: Path) -> dict[str, Argument]:
    text = runbook.read_text()
    plays = yaml.load(text, Loader=AnyTagLoader) if VARIABLE in text else [{}]  # noqa: S506 - a SafeLoader
    return parse(plays[0].get("vars", {}).get(VARIABLE, {}))


def print_help(runbook: str) -> None:
    try:
        arguments = load(Path(runbook))
    except (ValueError, yaml.YAMLError) as mistake:
        raise SystemExit(f"{runbook}: {mistake}") from None
    print("Arguments, each given as -e NAME=VALUE:")
    for argument in [*arguments.values(), *(common for name, common in COMMON.items() if name not in arguments)]:
        notes = [
            "required" if argument.required else "",
            argument.when and f"with {argument.when}",
            argument.instead_of and f"instead of {argument.instead_of}",
            f"needs {' and '.join(argument.requires)}" if argument.requires else "",
        ]
        print(f"  {argument.usage()}" + (f"  ({' '.join(filter(None, notes))})" if any(notes) else ""))
        print(textwrap.indent(textwrap.fill(argument.help, 110), " " * 6))
    print("\n--check is a dry run that shows the plan. Other options go to ansible-playbook.")
