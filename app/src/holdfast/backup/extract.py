"""`holdfast backup extract`: reads keys from a point-in-time restore, through a temporary Redis.

A row is ``{"face", "key", "kind", "value", "version"}``, as in `region compare`; kind is "value" or "tombstone". It
adds ``value_base64`` and ``expires`` where they apply, and ``tag`` if a CP ballot stored the write under a newer one. A
single node may lack acknowledged writes, so backup/compare_keys.py merges the extracts of all nodes by version.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from .. import kinds
from ..nodes import scripts
from ..region.lost_writes import Content
from .census import PREFIXES, NodeConnection
from .compare import pages
from .errors import Refused

#: Values per request, which limits a reply to 16 MiB.
VALUES = 16


@dataclass(frozen=True, slots=True)
class Selection:
    """The keys to extract. Exactly one of ``key`` and ``prefix`` is set, without the leading "cp:" or "ap:"."""

    mode: str
    key: str | None
    prefix: str | None
    limit: int


def extract(node: NodeConnection, selection: Selection) -> list[dict[str, Any]]:
    """The selected rows, sorted by key. Raises Refused if there are more than ``selection.limit``."""
    found = sorted(_keys(node, selection))
    rows = []
    field = dict(PREFIXES)[f"{selection.mode}:".encode()]
    for at in range(0, len(found), VALUES):
        batch = found[at : at + VALUES]
        replies = node.ask(tuple(("HMGET", key, field, "k", "v") for key in batch))
        rows += [_row(selection.mode, key, *reply) for key, reply in zip(batch, replies, strict=True) if reply[0]]
    return rows


def restored_to(node: NodeConnection, name: str = "") -> str:
    """The time to which the data was restored. Raises Refused if it is not a restore of node ``name``."""
    restore_time, owner = node.ask((("HMGET", scripts.GUARD, "restored_to", "node"),))[0]
    if not restore_time:
        raise Refused("this data does not come from a point-in-time restore", "run `holdfast backup restore` first")
    if name and owner and owner.decode() != name:
        raise Refused(f"the restored data belongs to {owner.decode()}, not to {name}", "restore this node's backup")
    text: str = restore_time.decode()
    return text


def _keys(node: NodeConnection, selection: Selection) -> Iterator[bytes]:
    if selection.key is not None:
        yield f"{selection.mode}:{selection.key}".encode("utf-8", "surrogateescape")
        return
    start = f"{selection.mode}:{selection.prefix}"
    found: set[bytes] = set()
    for keys in pages(node, re.sub(r"([\\*?\[\]^-])", r"\\\1", start) + "*"):
        for key in keys:
            if key not in found:
                found.add(key)
                yield key
            if len(found) > selection.limit:
                raise Refused(
                    f"more than {selection.limit} {selection.mode} keys start with {selection.prefix!r}",
                    "give a longer prefix, or raise the key limit",
                )


def _row(mode: str, key: bytes, version: bytes, kind: bytes | None, value: bytes | None) -> dict[str, Any]:
    tag, content = version.decode("latin-1"), Content.stored(kind or b"", value)
    row = {"face": mode, "key": key[3:].decode("utf-8", "surrogateescape"), **content.fields()}
    row["version"] = kinds.parse_leniently(kind or b"").version(tag)
    return row if row["version"] == tag else row | {"tag": tag}
