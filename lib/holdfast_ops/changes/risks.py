"""What a change would harm, and whether that stops the run."""

import re
from collections.abc import Sequence
from typing import Literal, NamedTuple, TypedDict, get_args

#: The values of accept_changes.
Kind = Literal["clients", "ports", "software", "memory", "names", "failover", "health"]


class Risk(TypedDict):
    kind: Kind | None  # None only warns
    message: str  # the cause and the fix


class Review(NamedTuple):
    refusal: str
    warnings: list[str]


def accepted_kinds(given: object) -> set[str]:
    """Parse accept_changes: a list, or words separated by commas. Raises ValueError for an unknown kind."""
    words = set(re.findall(r"[^\s,\[\]'\"]+", str(given or "").lower()))
    if unknown := sorted(words.difference(get_args(Kind))):
        raise ValueError(f"accept_changes has {', '.join(unknown)}. Use any of: {','.join(get_args(Kind))}.")
    return words


def review(risks: Sequence[Risk], accepted: set[str], emergency: bool) -> Review:
    """In an emergency, every risk is only a warning."""
    refused = [] if emergency else [risk for risk in risks if risk["kind"] not in (None, *accepted)]
    kinds = ",".join(sorted(accepted.union(str(risk["kind"]) for risk in refused)))
    sentences = [*(risk["message"] for risk in refused), f"If that is intended, add -e accept_changes={kinds}"]
    return Review(" ".join(sentences) if refused else "", [risk["message"] for risk in risks if risk not in refused])


def listed(items: Sequence[str], limit: int = 8) -> str:
    return ", ".join(items[:limit]) + (f" and {len(items) - limit} more" if len(items) > limit else "")


def accepts(given: object, kind: Kind) -> bool:
    return kind in accepted_kinds(given)


FILTERS = {"accepts_change": accepts}
