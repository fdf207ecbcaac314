"""`holdfast backup beside`: keys of a moment in the past beside what the service answers for them now, for an operator.

Of the extracts of all nodes the largest version of each key counts. What differs goes into FILE, which `holdfast region
replay` writes back through the edge, like any client, and only where the key is still what was shown here. A key that
was deleted at that moment is shown and never written back by itself (class *undone*): to delete it, delete it.
The same goes for a value whose deadline has passed since.

An OpenTofu or Terraform state goes into FILE without its old lock, and not at all while it is locked.
"""

from __future__ import annotations

import asyncio
import json
import sys
import time
from argparse import Namespace
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .. import moments
from ..errors import BadValue, SettingsError
from ..probe.client import Client, NoAnswer, Url
from ..probe.client import Refused as NotSent
from ..probe.options import checked, make_access
from ..region.compare import SAFE, UNDONE
from ..region.edge_store import EdgeStore, Reply
from ..region.lost_writes import Content, LostFile, there_field
from ..tfstate.record import Record
from ..versions import Version
from .compare import milliseconds
from .refusals import Code, Refused

#: Of a value so much is shown; FILE has all of it.
SHOWN = 60
ATTEMPTS, PAUSE_SEC = 5, 0.5
Say = Callable[..., None]


def execute(arguments: Namespace) -> int:
    """On the control machine, as a client: no settings, no nodes."""
    try:
        return int(_beside(arguments, _say))
    except Refused as why:
        _say("BACKUP_REFUSED", code=why.code.name.lower(), why=why.cause, cure=why.cure)
        return int(why.code)


def _say(name: str, **fields: Any) -> None:
    sys.stdout.write(json.dumps({"event": name, **fields}) + "\n")
    sys.stdout.flush()


def _beside(arguments: Namespace, say: Say) -> int:
    rows, moment, face = gather(arguments.files)
    target = checked("edge", face, arguments.url, "--url")
    access = make_access((target,), arguments.ca_file, arguments.token_file, arguments.timeout, arguments.resolver)
    client = Client(Url.parse(arguments.url), access.token, access.tls, access.lookup())
    today = asyncio.run(_read_all(EdgeStore(client, face, arguments.timeout), [r["key"] for r in rows]))
    began, out, differ = moments.shown(time.time()), LostFile(arguments.out), 0
    locked = []
    try:
        for row, now in zip(rows, today, strict=True):
            then = Content.of(row)
            if state := _state(then, face):
                then = Content(state.unlocked().encode(), then.expires_ms)
                row.pop("value_base64", None)
                row.update(then.fields())
            left = then.at(now.now_ms)
            same = now.content.matches(left)
            before, after = _shown(then, row["version"], face), _shown(now.content, now.version, face)
            say("BACKUP_KEY", key=row["key"], at_the_moment=before, now=after, same=same)
            if (state := _state(now.content, face)) and state.lock:
                locked.append(row["key"])
            elif not same:
                differ += left.value is not None
                there = there_field(now.version, False, now.content.expires_ms) if now.version else None
                out.line({**row, "class": UNDONE if left.value is None else SAFE, "there": there, "nodes": []})
        summary = {"type": "summary", "complete": True, "region": arguments.region, "epoch": arguments.epoch}
        out.end(summary | {"moment": moment, "read": began, "lines": out.lines})
    except BaseException:
        out.abandon()
        raise
    say(
        "BACKUP_BESIDE",
        face=face,
        moment=moment,
        keys=len(rows),
        differ=differ,
        **({"locked": locked} if locked else {}),
    )
    return Code.OK


def _state(content: Content, mode: str) -> Record | None:
    try:
        return Record.decode(content.value or b"") if mode == "cp" else None
    except BadValue:
        return None


def gather(files: list[Path]) -> tuple[list[dict[str, Any]], str, str]:
    """(rows by key, the moment, the face) of extracts, which must be whole and of one moment. Raises Refused."""
    found: dict[str, dict[str, Any]] = {}
    said: set[tuple[str, str]] = set()
    for path in files:
        try:
            lines = [json.loads(line) for line in path.read_bytes().splitlines()]
        except OSError as problem:
            raise Refused(f"{path}: {problem.strerror}", "give the output of `holdfast backup extract`") from None
        except ValueError:
            lines = []
        rows, last = lines[:-1], lines[-1] if lines else {}
        if last.get("event") != "BACKUP_EXTRACTED" or last.get("keys") != len(rows):
            raise Refused(f"{path} is not a complete extract", "give the full output of `holdfast backup extract`")
        said.add((last["moment"], last["face"]))
        for row in rows:
            held = found.get(row["key"])
            if held is None or _order(row) > _order(held):
                found[row["key"]] = row
    if len(said) != 1:
        raise Refused("the extracts are from different times or modes", "use the same time and mode for every node")
    ((moment, face),) = said
    return [found[key] for key in sorted(found)], moment, face


def _order(row: dict[str, Any]) -> Any:
    return row.get("tag", row["version"]) if row["face"] == "cp" else Version.parse(row["version"]).order()


def _shown(content: Content, version: str, face: str) -> dict[str, Any] | None:
    """None: there is no such key."""
    if not version:
        return None
    written = moments.shown(milliseconds(f"{face}:".encode(), version) / 1000)
    if content.value is None:
        return {"deleted": True, "written": written}
    if state := _state(content, face):
        return {"state_bytes": state.size, "lock": state.lock, "written": written}
    fields = content.fields()
    name = "value_base64" if fields["value"] is None else "value"
    text = fields[name]
    shown = {name: text if len(text) <= SHOWN else f"{text[:SHOWN]}... ({len(text)})", "written": written}
    return shown if content.expires_ms is None else shown | {"expires": moments.shown(content.expires_ms / 1000)}


async def _read_all(store: EdgeStore, keys: list[str]) -> list[Reply]:
    store.client.start()
    try:
        return [await _read(store, key) for key in keys]
    finally:
        store.client.close()


async def _read(store: EdgeStore, key: str) -> Reply:
    """Raises Refused."""
    why = ""
    for attempt in range(ATTEMPTS):
        if attempt:
            await asyncio.sleep(PAUSE_SEC)
        try:
            reply = await store.read(key)
        except UnicodeEncodeError:
            raise Refused("a key is not valid UTF-8", "clients cannot read or write it: leave it out") from None
        except (NotSent, NoAnswer) as problem:
            why = str(problem)
            continue
        why = reply.code
        if why == "ok":
            return reply
        if why in ("unauthorized", "forbidden"):
            raise SettingsError(f"--token-file: the service returned {why}; give a token that may read these keys")
    if why == "name":
        raise Refused("the service's DNS name does not resolve here", "fix its delegation, or set drill_resolvers")
    raise Refused(f"cannot read the current values ({why})", "check that the service is up and run this again")
