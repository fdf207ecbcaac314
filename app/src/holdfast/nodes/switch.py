"""The automatic failover switch: a field of each node's guard (region/lease.py says how it is used). Pure."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple


class Switch(NamedTuple):
    """One setting of the automatic failover switch. The higher ``term`` wins; within a term, off wins.

    It applies only to the node ``incarnation`` that it was written to, so a restore cannot revive an old setting.
    """

    term: int
    off: bool
    incarnation: str = ""


#: The value for a node on which the switch was never set.
UNSET = Switch(0, True)


def parse(text: str) -> Switch:
    """Parse the guard's ``failover`` field, which region_switch.lua writes."""
    words = text.split()
    return Switch(int(words[1]), words[0] == "off", words[2]) if len(words) == 3 and words[1].isdigit() else UNSET


def latest(texts: Iterable[str]) -> Switch:
    """The newest of several nodes' switches, without an incarnation."""
    return max(map(parse, texts), default=UNSET)._replace(incarnation="")
