"""Parsers for Redis's append-only files: the manifest, the base and the incremental files.

Redis 7 and later write a base (a snapshot from the start of the last rewrite) and incremental files (every write
since). With ``aof-timestamp-enabled yes``, a ``#TS:<second>`` mark precedes the first command of each second. It uses
the node's clock at the start of the command, so every command before ``#TS:n`` started before second n.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import BinaryIO

from .errors import Damaged

DIRECTORY = "appendonlydir"
MANIFEST = "appendonly.aof.manifest"
BLOCK = 1024 * 1024
#: The maximum length of a header line, which is "*<number>", "$<number>" or an annotation.
_MAX_HEADER_BYTES = 128
_STAR, _DOLLAR, _HASH = b"*$#"
_NAME = re.compile(r"[A-Za-z0-9_.-]+")
_FIX = "check the node's disk and log; run `redis-check-aof` on a copy of the file for details"


@dataclass(frozen=True, slots=True)
class Manifest:
    """A parsed manifest: the files that Redis would load, in order. ``history``: files it is about to delete."""

    base: str | None
    incrs: tuple[str, ...]
    history: tuple[str, ...] = ()

    @property
    def files(self) -> tuple[str, ...]:
        return (*((self.base,) if self.base else ()), *self.incrs)


def parse_manifest(text: str) -> Manifest:
    """Parse lines of key-value pairs: file, seq, type and, in later Redis versions, more. Raises Damaged."""
    base: str | None = None
    by_type: dict[str, list[str]] = {"i": [], "h": []}
    for line in text.splitlines():
        if not line or line.startswith("#"):
            continue
        words = line.split()
        pairs = dict(zip(words[::2], words[1::2], strict=False))
        name, kind = pairs.get("file", ""), pairs.get("type")
        if len(words) % 2 or not _NAME.fullmatch(name) or name.startswith(".") or kind not in ("b", "i", "h"):
            raise Damaged(f"invalid line in the manifest: {line[:80]!r}", _FIX)
        if kind == "b":
            base = name
        else:
            by_type[kind].append(name)
    return Manifest(base, tuple(by_type["i"]), tuple(by_type["h"]))


def manifest_text(base: str | None, incrs: list[str]) -> str:
    lines = [f"file {base} seq 1 type b"] if base else []
    lines += [f"file {name} seq {number} type i" for number, name in enumerate(incrs, 1)]
    return "\n".join(lines) + "\n"


@dataclass(frozen=True, slots=True)
class ScanResult:
    """The result of ``scan``.

    ``end``: the offset after the last complete command or transaction. ``commands``: the number of commands.
    ``marks``: (second, offset) of each timestamp before ``end``. ``unmarked``: no timestamp precedes the first command.
    """

    end: int
    marks: tuple[tuple[int, int], ...]
    commands: int
    unmarked: bool


class InvalidCommand(Damaged):
    """There is no valid command at ``offset``. The data before it is readable."""

    def __init__(self, offset: int) -> None:
        super().__init__(f"the append-only file has no valid command at byte {offset}", _FIX)
        self.offset = offset


class _Buffer:
    """A forward-only read buffer over a range of a file."""

    def __init__(self, file: BinaryIO, start: int, end: int) -> None:
        self.file, self.end, self.offset, self.data = file, end, start, b""
        file.seek(start)

    def refill(self, keep: int) -> bool:
        """Discard the buffer up to index ``keep`` and read the next block. Return False at the end of the range."""
        self.data, self.offset = self.data[keep:], self.offset + keep
        chunk = self.file.read(min(BLOCK, self.end - self.offset - len(self.data)))
        self.data += chunk
        return bool(chunk)

    def seek(self, offset: int) -> bool:
        """Continue at a file offset. Return False if it is past the end of the range."""
        if offset > self.end:
            return False
        self.file.seek(offset)
        self.offset, self.data = offset, b""
        return True


def scan(file: BinaryIO, start: int, end: int) -> ScanResult:
    """Scan from ``start``, a command boundary, to the last complete command before ``end``.

    Buffers one block, however large the values are. Redis rejects a file that ends inside MULTI ... EXEC, so a
    transaction is never split. Raises Damaged on invalid data.
    """
    buffer = _Buffer(file, start, end)
    pos = args_left = argc = commands = 0
    complete_end, command_start = start, start
    transaction, first_unmarked = False, False
    marks: list[tuple[int, int]] = []
    while True:
        line = buffer.data.find(b"\r\n", pos, pos + _MAX_HEADER_BYTES)
        if line < 0:
            if len(buffer.data) - pos >= _MAX_HEADER_BYTES:
                raise InvalidCommand(buffer.offset + pos)
            if not buffer.refill(pos):
                break
            pos = 0
            continue
        kind, number = buffer.data[pos], buffer.data[pos + 1 : line]
        if args_left:
            if kind != _DOLLAR or not number.isdigit():
                raise InvalidCommand(buffer.offset + pos)
            after = line + 4 + int(number)
            if argc == 1 and after > len(buffer.data) and after - pos < BLOCK:
                if not buffer.refill(pos):
                    break
                pos = 0
                continue
            verb = buffer.data[line + 2 : after - 2].upper() if argc == 1 else b""
            if after <= len(buffer.data):
                if buffer.data[after - 2 : after] != b"\r\n":
                    raise InvalidCommand(buffer.offset + pos)
                pos = after
            elif buffer.seek(buffer.offset + after):
                pos = 0
            else:
                break
            args_left -= 1
            if args_left:
                continue
            if not commands and not marks:
                first_unmarked = True
            commands += 1
            if verb == b"MULTI":
                transaction = True
            elif verb == b"EXEC":
                transaction = False
            if not transaction:
                complete_end = command_start = buffer.offset + pos
        elif kind == _STAR and number.isdigit() and int(number) > 0:
            argc = args_left = int(number)
            pos = line + 2
        elif kind == _HASH:
            if number.startswith(b"TS:"):
                # A transaction cannot be split, so a mark inside one points to its start.
                marks.append(
                    (_second(number, buffer.offset + pos), command_start if transaction else buffer.offset + pos)
                )
            pos = line + 2
            if not transaction:
                complete_end = command_start = buffer.offset + pos
        else:
            raise InvalidCommand(buffer.offset + pos)
    return ScanResult(complete_end, tuple(m for m in marks if m[1] < complete_end), commands, first_unmarked)


def commands(file: BinaryIO, end: int) -> Iterator[list[bytes]]:
    """Yield the commands before offset ``end``. This validates nothing, so ``scan`` must have accepted the file."""
    while file.tell() < end:
        header = file.readline()
        if header[0] == _STAR:
            yield [file.read(int(file.readline()[1:]) + 2)[:-2] for _ in range(int(header[1:]))]


def _second(number: bytes, offset: int) -> int:
    if not number[3:].isdigit():
        raise InvalidCommand(offset)
    return int(number[3:])


def base_created_at(head: bytes) -> int | None:
    """Read a base's creation time in seconds from its first 512 bytes. Return None if it records none."""
    if not head.startswith(b"REDIS"):
        match = re.match(rb"#TS:(\d+)\r\n", head)  # a base in AOF format (aof-use-rdb-preamble no)
        return int(match[1]) if match else None
    at = head.find(b"\xfa\x05ctime")
    if at < 0 or len(head) < at + 16:
        return None
    value = head[at + 7 : at + 16]
    sizes = {0xC0: 1, 0xC1: 2, 0xC2: 4}  # RDB integer encodings; any other byte is the length of a digit string
    if value[0] in sizes:
        return int.from_bytes(value[1 : 1 + sizes[value[0]]], "little")
    digits = head[at + 8 : at + 8 + value[0]]
    return int(digits) if digits.isdigit() else None
