"""Checks a runbook's arguments against its declaration.

This is a filter for the runbook's first task, because a value may be a template or come from the inventory.
"""

import re
from collections.abc import Mapping
from typing import Any

from . import argument_forms, declaration
from .declaration import Argument

Groups = Mapping[str, list[str]]
VERSION = re.compile(r"([0-9][^-]*-)?[0-9a-f]{8}(-[0-9a-f]{6})?")


class Validation:
    def __init__(self, arguments: Mapping[str, Argument], variables: Mapping[str, Any], groups: Groups) -> None:
        self.arguments, self.groups = arguments, groups
        # runbooks and roles read -e mode as `face`
        sources = {name: "face" if name == "mode" else name for name in arguments}
        #: The defined arguments as text. An empty one counts as omitted, unless it is declared `nonempty`.
        self.values = {
            name: _text(arguments[name], variables[source]) for name, source in sources.items() if source in variables
        }

    def error(self, argument: Argument) -> str:
        """What is wrong with the argument and how to give it, or an empty string."""
        if argument.when and not self._holds(argument.when):
            return ""
        name, value = argument.name, self.values.get(argument.name)
        alternatives = [argument, *(other for other in self.arguments.values() if other.instead_of == name)]
        given = [one for one in alternatives if self._holds(one.name)]
        if len(given) > 1:
            return f"{' and '.join(one.name for one in given)} exclude each other. {self._advice(*given)}"
        if argument.required and not given:
            return f"{name} is missing. {self._advice(*alternatives)}"
        if not value:
            return f"{name} is empty. {self._advice(argument)}" if value == "" and argument.nonempty else ""
        if value not in argument.choices and not self._has_type(argument, value):
            cause = (
                f"-e {name}={argument_forms.timestamp_error(value)}"
                if argument.type == "timestamp"
                else f"{name} is {value!r}."
            )
            return f"{cause} {self._advice(argument)}"
        unmet = [
            needed if "=" in needed else self.arguments[needed].usage()
            for needed in argument.requires
            if not self._holds(needed)
        ]
        return f"{name} also needs {', and '.join(map(_options, unmet))}." if unmet else ""

    def _holds(self, condition: str) -> bool:
        """Evaluate NAME (the argument is given) or NAME=A|B (it has one of these values)."""
        name, _, wanted = condition.partition("=")
        return self.values.get(name) in wanted.split("|") if wanted else bool(self.values.get(name))

    def _has_type(self, argument: Argument, value: str) -> bool:
        found = self._in_inventory(argument)
        match argument.type:
            case "boolean":
                return value in (argument.choices or ("true", "false"))
            case "list":
                return not argument.choices or {item.strip() for item in value.split(",")} <= {"", *argument.choices}
            case "duration":
                return not isinstance(argument_forms.duration_seconds(value), str)
            case "timestamp":
                return not argument_forms.timestamp_error(value)
            case "version":
                return bool(VERSION.fullmatch(value))
            case "region" | "host":
                return value in found
            case "part":
                return re.sub(r"/[^/]+$", "", value) in found
        return not argument.choices

    def _in_inventory(self, argument: Argument) -> list[str]:
        if argument.type == "region":
            return [group.removeprefix("region_") for group in self.groups if group.startswith("region_")]
        if argument.type in ("host", "part"):
            return list(dict.fromkeys(host for group in argument.groups for host in self.groups.get(group, [])))
        return []

    def _advice(self, *alternatives: Argument) -> str:
        return (
            "Give "
            f"{', or '.join(f'{_options(one.usage(self._in_inventory(one)))} ({one.help})' for one in alternatives)}."
        )


def _options(usage: str) -> str:
    """Spell out NAME=A|B as options that are safe to paste into a shell."""
    return "-e " + usage.replace("|", f" or -e {usage.partition('=')[0]}=")


def _text(argument: Argument, value: Any) -> str:
    if value is None or (not value and argument.type in ("list", "timestamp")):
        return ""
    if argument.type == "boolean":
        return argument_forms.BOOLEANS.get(str(value).lower(), str(value))
    return str(value).strip().lower() if argument.type == "version" else str(value)


def errors(declared: Any, variables: Mapping[str, Any], groups: Groups) -> list[str]:
    arguments = declaration.parse(declared)
    return list(filter(None, map(Validation(arguments, variables, groups).error, arguments.values())))


FILTERS = {"evidence_argument_errors": errors}
