"""Decides which region and epoch a name server stores, and when to refuse a move (a change of region).

Shared by all DNS providers.
"""

from __future__ import annotations

from typing import Any

#: The active region and its epoch, as a name server stores them.
Held = tuple[str, int]


class Refused(Exception):
    """Nothing was changed, or everything was rolled back. The message gives the cause and the fix."""


class Taken(Refused):
    """The requested epoch is not above ``held``, which another move has used. Only an operator may override that."""

    def __init__(self, text: str, held: int) -> None:
        super().__init__(text)
        self.held = held


def next_held(held: Held | None, given: dict[str, Any], holder: str, fix: str) -> Held:
    """The region and epoch to store next. Raises Refused or Taken.

    ``given`` has the module's region, epoch, moves, known_region and known_epoch. The other two arguments are for error
    messages: ``holder`` names the server that stores ``held``, and ``fix`` says how to resolve two regions at one
    epoch.
    """
    wanted = given["region"], given["epoch"]
    known = (given["known_region"], given["known_epoch"]) if given["known_region"] else None
    return _move(held, wanted, holder) if given["moves"] else _keep(held, wanted, known, holder, fix)


def _keep(held: Held | None, initial: Held, known: Held | None, holder: str, fix: str) -> Held:
    """Without a move, keep the stored state.

    A server that is new or missed a move adopts the newer state of another.
    """
    if known is None:
        return held or initial
    if held is None or held[1] < known[1]:
        return known
    if held[1] == known[1] and held[0] != known[0]:
        raise Refused(
            f"{holder.capitalize()} holds region {held[0]} and another name server region {known[0]}, "
            f"both at epoch {held[1]}. Find out which region is active; {fix}"
        )
    return held


def _move(held: Held | None, wanted: Held, holder: str) -> Held:
    """Changing the region requires a higher epoch, so that one of two concurrent moves fails."""
    _, epoch = wanted
    if held is None:
        raise Refused(f"{holder.capitalize()} holds no region yet. Run playbooks/names.yml first.")
    if held == wanted or epoch > held[1]:
        return wanted
    if epoch < held[1]:
        raise Taken(
            f"Epoch {epoch} is below {held[1]}, which {holder} holds for region {held[0]}: "
            "someone has changed DNS since. Find out why; "
            f"to change it again, use dns_failover_epoch {held[1] + 1} or higher.",
            held[1],
        )
    raise Taken(
        f"Epoch {epoch} is taken: {holder} holds it for region {held[0]}. Someone else changed DNS at the same time. "
        f"Agree on the region, then use dns_failover_epoch {held[1] + 1} or higher.",
        held[1],
    )
