"""`holdfast backup compare-keys`: compares keys at a past point in time with their current values.

It merges the extracts of all nodes, taking each key's largest version. Differences go into FILE. `holdfast region
replay` writes them back through the edge, but only where the key has not changed since this comparison. A key that was
deleted at that time, or whose TTL has passed since, is shown but not replayed by default (class *undone*); delete it
yourself if needed.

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
from ..probe.client import Client, NoResponse, Url
from ..probe.client import Refused as NotSent
from ..probe.options import checked, make_access
from ..region.compare import SAFE, UNDONE
from ..region.edge_store import EdgeStore, Reply
from ..region.lost_writes import Content, LostFile, there_field
from ..tfstate.record import Record
from ..versions import Version
from .compare import milliseconds
from .errors import Code, Refused

#: Displayed values are truncated to this length. FILE has the full value.
PREVIEW_CHARS = 60
ATTEMPTS, PAUSE_SEC = 5, 0.5
Emit = Callable[..., None]


def execute(arguments: Namespace) -> int:
    """Run the command. It acts as a client on the control machine, without service settings or access to the nodes."""
    try:
        return int(_compare(arguments, _emit))
    except Refused as error:
        _emit("BACKUP_REFUSED", code=error.code.name.lower(), why=error.cause, cure=error.fix)
        return int(error.code)


def _emit(name: str, **fields: Any) -> None:
    sys.stdout.write(json.dumps({"event": name, **fields}) + "\n")
    sys.stdout.flush()


def _compare(arguments: Namespace, emit: Emit) -> int:
    rows, restore_time, mode = gather(arguments.files)
    target = checked("edge", mode, arguments.url, "--url")
    access = make_access((target,), arguments.ca_file, arguments.token_file, arguments.timeout, arguments.resolver)
    client = Client(Url.parse(arguments.url), access.token, access.tls, access.lookup())
    current = asyncio.run(_read_all(EdgeStore(client, mode, arguments.timeout), [r["key"] for r in rows]))
    started, out, differ = moments.format_time(time.time()), LostFile(arguments.out), 0
    locked = []
    try:
        for row, now in zip(rows, current, strict=True):
            then = Content.of(row)
            if state := _state(then, mode):
                then = Content(state.unlocked().encode(), then.expires_ms)
                row.pop("value_base64", None)
                row.update(then.fields())
            left = then.at(now.now_ms)
            same = now.content.matches(left)
            before, after = _preview(then, row["version"], mode), _preview(now.content, now.version, mode)
            emit("BACKUP_KEY", key=row["key"], at_the_moment=before, now=after, same=same)
            if (state := _state(now.content, mode)) and state.lock:
                locked.append(row["key"])
            elif not same:
                differ += left.value is not None
                there = there_field(now.version, False, now.content.expires_ms) if now.version else None
                out.line({**row, "class": UNDONE if left.value is None else SAFE, "there": there, "nodes": []})
        summary = {"type": "summary", "complete": True, "region": arguments.region, "epoch": arguments.epoch}
        out.end(summary | {"moment": restore_time, "read": started, "lines": out.lines})
    except BaseException:
        out.abandon()
        raise
    emit(
        "BACKUP_BESIDE",
        face=mode,
        moment=restore_time,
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
    """Merge complete extracts of one time and mode. Returns (rows sorted by key, time, mode). Raises Refused."""
    found: dict[str, dict[str, Any]] = {}
    origins: set[tuple[str, str]] = set()
    for path in files:
        try:
            lines = [json.loads(line) for line in path.read_bytes().splitlines()]
        except OSError as error:
            raise Refused(f"{path}: {error.strerror}", "give the output of `holdfast backup extract`") from None
        except ValueError:
            lines = []
        rows, last = lines[:-1], lines[-1] if lines else {}
        if last.get("event") != "BACKUP_EXTRACTED" or last.get("keys") != len(rows):
            raise Refused(f"{path} is not a complete extract", "give the full output of `holdfast backup extract`")
        origins.add((last["moment"], last["face"]))
        for row in rows:
            held = found.get(row["key"])
            if held is None or _order(row) > _order(held):
                found[row["key"]] = row
    if len(origins) != 1:
        raise Refused("the extracts are from different times or modes", "use the same time and mode for every node")
    ((restore_time, mode),) = origins
    return [found[key] for key in sorted(found)], restore_time, mode


def _order(row: dict[str, Any]) -> Any:
    return row.get("tag", row["version"]) if row["face"] == "cp" else Version.parse(row["version"]).order()


def _preview(content: Content, version: str, mode: str) -> dict[str, Any] | None:
    """Summarize a key's content for display, or return None if the key does not exist."""
    if not version:
        return None
    written = moments.format_time(milliseconds(f"{mode}:".encode(), version) / 1000)
    if content.value is None:
        return {"deleted": True, "written": written}
    if state := _state(content, mode):
        return {"state_bytes": state.size, "lock": state.lock, "written": written}
    fields = content.fields()
    name = "value_base64" if fields["value"] is None else "value"
    text = fields[name]
    shown = {
        name: text if len(text) <= PREVIEW_CHARS else f"{text[:PREVIEW_CHARS]}... ({len(text)})",
        "written": written,
    }
    return shown if content.expires_ms is None else shown | {"expires": moments.format_time(content.expires_ms / 1000)}


async def _read_all(store: EdgeStore, keys: list[str]) -> list[Reply]:
    store.client.start()
    try:
        return [await _read(store, key) for key in keys]
    finally:
        store.client.close()


async def _read(store: EdgeStore, key: str) -> Reply:
    """Read the key's current value, with retries. Raises Refused, or SettingsError if the token is rejected."""
    reason = ""
    for attempt in range(ATTEMPTS):
        if attempt:
            await asyncio.sleep(PAUSE_SEC)
        try:
            reply = await store.read(key)
        except UnicodeEncodeError:
            raise Refused("a key is not valid UTF-8", "clients cannot read or write it: leave it out") from None
        except (NotSent, NoResponse) as error:
            reason = str(error)
            continue
        reason = reply.code
        if reason == "ok":
            return reply
        if reason in ("unauthorized", "forbidden"):
            raise SettingsError(f"--token-file: the service returned {reason}; give a token that may read these keys")
    if reason == "name":
        raise Refused("the service's DNS name does not resolve here", "fix its delegation, or set drill_resolvers")
    raise Refused(f"cannot read the current values ({reason})", "check that the service is up and run this again")
