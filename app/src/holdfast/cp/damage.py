"""Recognizes CP data that only a storage fault can explain. Pure: no I/O, no clock.

Two rules hold on intact nodes: no tag, promise or floor is from a later epoch than the region's, and one tag always has
the same content. Take the region epoch from a quorum, because a node's guard can be damaged too.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Mapping
from functools import lru_cache

from ..versions import NO_TAG, TAG, epoch_of
from .contract import Floored, NotDone, Reply

DAMAGED = NotDone("its copy of the key is damaged", False)


@lru_cache(maxsize=4)
def tag_limit(epoch: int) -> str:
    """A string that sorts above all tags up to region epoch ``epoch``, and below all later ones."""
    return f"{epoch:08x}/"


def screened(reply: Reply | NotDone, limit: str) -> Reply | NotDone:
    """Return ``reply``, or DAMAGED if its tag, promise or floor is above ``limit`` (from ``tag_limit``)."""
    if isinstance(reply, Reply):
        return DAMAGED if reply.register.tag > limit or reply.promise > limit or reply.floor > limit else reply
    return DAMAGED if isinstance(reply, Floored) and reply.floor > limit else reply


def is_possible(tag: str, epoch: int) -> bool:
    """Whether an intact node can hold ``tag`` as a tag, promise or floor."""
    return tag == NO_TAG or (TAG.fullmatch(tag) is not None and epoch_of(tag) <= epoch)


def outvoted(contents: Mapping[str, Hashable]) -> list[str]:
    """Given each node's content under one tag, return the nodes that most others contradict. In a tie, that is all."""
    [(common, count)] = Counter(contents.values()).most_common(1)
    return [node for node, content in contents.items() if content != common or 2 * count <= len(contents)]
