"""Filters that show operators' and clients' text in a terminal."""

import json
import re
import shlex
from collections.abc import Mapping
from typing import Any


def evidence_option(value: Any, name: str) -> str:
    """Formats the argument of `-e` that sets `name`, quoted so that both the shell and Ansible pass `value` on
    unchanged.
    """
    text = str(value)
    if re.fullmatch(r"[\w@:./+-]+", text, re.ASCII):
        return f"{name}={text}"
    return shlex.quote(json.dumps({name: text}, ensure_ascii=not text.isprintable()))


def evidence_printable(value: Any) -> Any:
    """Escapes control and formatting characters in every string.

    Ansible prints U+202E raw, which reverses the rest of the line.
    """
    if isinstance(value, str):
        return "".join(char if char.isprintable() else char.encode("unicode_escape").decode() for char in value)
    if isinstance(value, Mapping):
        return {name: evidence_printable(item) for name, item in value.items()}
    return [evidence_printable(item) for item in value] if isinstance(value, list) else value


FILTERS = {"evidence_option": evidence_option, "evidence_printable": evidence_printable}
