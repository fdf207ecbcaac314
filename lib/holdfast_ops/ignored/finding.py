"""What the checks return, and how they guess the intended name."""

import difflib
from collections.abc import Iterable
from typing import NamedTuple

#: How similar two names must be, from 0 to 1, for a suggestion, and to be almost certainly a typo.
SIMILAR, TYPO = 0.8, 0.91


class Finding(NamedTuple):
    """`name` is what foreign_names must match to hide it. Findings without a message are listed together."""

    name: str
    message: str = ""


def nearest(name: str, known: Iterable[str], cutoff: float = SIMILAR) -> str:
    """The most similar of the known names, or an empty string. Ignores case, and the difference between - and _."""
    by_form = {_form(one): one for one in sorted(known)}
    matches = difflib.get_close_matches(_form(name), by_form, 1, cutoff)
    return by_form[matches[0]] if matches else ""


def _form(name: str) -> str:
    return name.lower().replace("-", "_")
