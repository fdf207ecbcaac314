"""Runs the service's Lua scripts on a real Redis, with a clock and a run id that the test sets."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

import redis

from holdfast.nodes import scripts
from holdfast.nodes.command import Answer, Failed, Outcome
from holdfast.nodes.guard import Guard

PRELUDE = Path(__file__).with_name("prelude.lua").read_text()
DUMP = Path(__file__).with_name("dump.lua").read_text()
GUARD_FIELDS = ("state", "region", "node", "region_epoch", "membership_epoch", "incarnation")
#: Redis key -> its content. A missing key reads as an empty dictionary.
Dump = defaultdict[str, Any]


class Server:
    def __init__(self, client: redis.Redis) -> None:
        self.client, self.now_ms, self.run_id = client, 0, "0"
        #: The name and status word of each script call, such as ("cp_store", "OK").
        self.calls: list[tuple[str, str]] = []
        self._shas: dict[str, str] = {}
        self._dump = client.script_load(DUMP)

    def load(self, name: str, source: str) -> None:
        """Run ``source`` whenever the script ``name`` is called."""
        shebang, body = source.split("\n", 1)
        self._shas[name] = self.client.script_load(f"{shebang}\n{PRELUDE}{body}")

    def call(self, script: scripts.Script, keys: Sequence[Any], args: Sequence[Any]) -> Outcome:
        if script.name not in self._shas:
            self.load(script.name, script.source.decode())
        words = [b"" if arg is None else arg for arg in args]  # the model's tombstones have the value None
        try:
            reply = self.client.evalsha(self._shas[script.name], len(keys), *keys, *words, self.now_ms, self.run_id)
        except redis.ResponseError as error:
            if not str(error).startswith("UNVERIFIED"):
                raise
            self.calls.append((script.name, "UNVERIFIED"))
            return Failed("unverified", True)
        status = "OK" if isinstance(reply, int) else "FLOOR" if b"FLOOR" in reply else reply[0].decode()
        self.calls.append((script.name, status))
        return Answer(reply)

    def dump(self) -> Dump:
        return defaultdict(dict, json.loads(self.client.evalsha(self._dump, 0)))

    def set_guard(self, guard: Guard) -> None:
        self.client.hset(scripts.GUARD, mapping={name: getattr(guard, name) for name in GUARD_FIELDS})

    def pack(self, rows: Iterable[Sequence[Any]]) -> bytes:
        """Encode rows as the flat MessagePack array that one script passes to another."""
        return self.client.eval("return cmsgpack.pack(ARGV)", 0, *(field or "" for row in rows for field in row))

    def unpack(self, packed: bytes, width: int) -> list[tuple[str, ...]]:
        return text_rows(self.client.eval("return cmsgpack.unpack(ARGV[1])", 0, packed), width) if packed else []


def rows_of(flat: Iterable[Any], width: int) -> list[tuple[Any, ...]]:
    return list(zip(*[iter(flat)] * width, strict=True))


def text_rows(flat: Iterable[bytes], width: int) -> list[tuple[str, ...]]:
    return rows_of(map(bytes.decode, flat), width)


def guard_in(dump: Dump) -> Guard | None:
    return Guard.from_fields([dump[scripts.GUARD].get(name, "") for name in GUARD_FIELDS])
