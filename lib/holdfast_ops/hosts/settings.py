"""Checks a host's kernel and firewall settings."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from jinja2.filters import do_int


def sysctl_drift(wanted: Mapping[str, object], lines: Sequence[str]) -> list[str]:
    """The settings that are missing from sysctl's output, or have another value. A `*` in a name matches one component."""
    drifted = []
    for name, value in wanted.items():
        pattern = re.compile(re.escape(name).replace(r"\*", "[^.]+") + " = (.*)")
        current = {tuple(match[1].split()) for match in map(pattern.match, lines) if match}
        if current != {tuple(str(value).split())}:
            drifted.append(name)
    return drifted


def invalid_openings(openings: Sequence[Mapping[str, Any]]) -> list[str]:
    """The names of the firewall openings that lack a source or valid ports."""
    return [
        opening["name"]
        for opening in openings
        if not (opening.get("from") and opening.get("ports") and all(1 <= do_int(port) <= 65535 for port in opening["ports"]))
    ]


FILTERS = {"sysctl_drift": sysctl_drift, "invalid_openings": invalid_openings}
