"""Lists what the module leftovers found. Each line starts with the name by which an operator removes the entry."""

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.module_utils.common.text.formatters import bytes_to_human


def leftover_lines(entries: Sequence[Mapping[str, Any]], host: str) -> list[str]:
    return [
        f"{host} {entry['name']}: {entry['what']}, {bytes_to_human(entry['bytes'])}, {entry['days']} days old"
        for entry in entries
    ]


FILTERS = {"leftover_lines": leftover_lines}
