"""Filters that normalize typed or pasted runbook arguments to the form that roles and hosts expect.

Each filter returns what it does not recognize unchanged, so that the refusal can quote it.
"""

import re
from typing import Any

from holdfast import moments

BOOLEANS = dict.fromkeys(("true", "yes", "y", "on", "1"), "true") | dict.fromkeys(
    ("false", "no", "n", "off", "0"), "false"
)
UNITS = {"d": 86_400, "h": 3_600, "m": 60, "min": 60, "s": 1, "sec": 1, "": 1}
AMOUNT = re.compile(r"(\d+(?:\.\d+)?) ?(d|h|min|m|sec|s|$) ?")


def utc_timestamp(given: object) -> str:
    """Formats a time like 2026-05-01T10:14:59Z.

    YAML or JSON may already have turned ``given`` into a number or a datetime.
    """
    return str(given) if timestamp_error(given) else moments.format_time(moments.parse(str(given)))


def timestamp_error(given: object) -> str:
    """Why ``given`` is not a timestamp, and how to write one; '' if it is."""
    try:
        moments.parse(str(given))
    except ValueError as error:
        return f"{error}: {moments.FIX}."
    return ""


def duration_seconds(given: object) -> float | str:
    """Parses a duration such as 600, 600s, "600 s", 10m or 1h30m."""
    text = str(given).strip()
    if not text or AMOUNT.sub("", text):
        return text
    return sum(float(number) * UNITS[unit] for number, unit in AMOUNT.findall(text))


def node_names(given: object, nodes: list[dict[str, Any]]) -> list[str]:
    """Parses a list, or text with commas, spaces or brackets.

    A host expands to its nodes, and <host>/<node> to that node.
    """
    words = re.findall(r"""[^\s,'"\[\]]+""", str(given or ""))
    known = {node["name"] for node in nodes}
    names: list[str] = []
    for word in words:
        meant = [node["name"] for node in nodes if word in (node.get("host"), f"{node.get('host')}/{node['name']}")]
        names += meant if meant and word not in known else [word]
    return list(dict.fromkeys(names))


def run_name(given: object) -> str:
    """Extracts a run's name, also from the path of its record or of a data directory that it saved."""
    found = re.findall(r"\d{8}T\d{6}Z-\w+", str(given))
    return found[-1] if found else str(given)


FILTERS = {
    function.__name__: function for function in (utc_timestamp, timestamp_error, duration_seconds, node_names, run_name)
}
