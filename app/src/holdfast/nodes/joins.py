"""Tells a node's current server from one that it replaced. Pure: no I/O, no clock.

A lost server can come back while some process still has its address. If it voted beside its replacement, quorums would
no longer intersect. So a repair or membership change that fills a node records its *join epoch*: the membership epoch
to which it raises a quorum of the other nodes, in the same atomic step. Every later change of epoch passes the records
on, and the new server gets them when it becomes a member.

A quorum with the old server includes one of those other nodes, so whoever sees that quorum also sees the record. Nobody
gives the old server an epoch after that. A request that was already on its way can give it the join epoch, but no more,
because an epoch is only issued once a quorum has been seen at the one before.

A server above the join epoch therefore is current even without the record: a release up to 0.4.0 has repaired it.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .guard import Guard

#: (node, join epoch), sorted by node. A node that has not been filled since the region opened has no entry.
Joins = tuple[tuple[str, int], ...]


def merged(guards: Iterable[Guard], *more: tuple[str, int]) -> Joins:
    """The latest join epoch of each node. The guards must be of one region epoch."""
    return tuple(dict(sorted([*(join for guard in guards for join in guard.joined), *more])).items())


def is_replaced(guard: Guard, others: Iterable[Guard | None]) -> bool:
    """Whether one of ``others`` records that this guard's node has since been filled on another server or disk."""
    peers = (g for g in others if g and g.joined and (g.region, g.region_epoch) == (guard.region, guard.region_epoch))
    latest = dict(merged(peers)).get(guard.node, 0)
    return dict(guard.joined).get(guard.node, 0) < latest and guard.membership_epoch <= latest


def encode(joins: Joins, incarnation: str) -> str:
    """The guard field `joined` of a node with this incarnation, or '' without entries."""
    text = ",".join(f"{node}={epoch}" for node, epoch in joins)
    return f"{text}/{_checksum(text, incarnation)}" if joins else ""


def decode(field: str, incarnation: str) -> Joins:
    """Parse the guard field, or return () if its checksum does not match.

    That keeps a bad disk from excluding an intact node. It also voids the record after a promotion or restore by any
    release, which gives the node a new incarnation and may restart the membership epochs.
    """
    text, _, checksum = field.rpartition("/")
    if not text or checksum != _checksum(text, incarnation):
        return ()
    return tuple((node, int(epoch)) for node, epoch in (entry.split("=") for entry in text.split(",")))


def _checksum(text: str, incarnation: str) -> str:
    return format(zlib.crc32(f"{text}/{incarnation}".encode()), "08x")
