"""Checks and compresses a state chunk by chunk, in bounded memory. Pure.

The format is xz, because the repeated text in a Terraform state is further apart than gzip's 32 KiB window.
"""

from __future__ import annotations

import lzma
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass

from ..errors import BadValue, TooLarge
from .record import HEADER_BYTES, Record

CHUNK_BYTES = 65536
WINDOW_BYTES = 1 << 20
DECODER_BYTES = 2 * WINDOW_BYTES
#: An uncompressed state may be this many times MAX_VALUE_BYTES.
EXPANSION = 16
#: A state above this fraction of a size limit cannot be locked. This leaves headroom for a run that holds the lock to
#: save a larger state.
LOCKABLE = 0.8
_STATE = re.compile(rb'\s*\{.*?"(lineage|encrypted_data)"\s*:', re.DOTALL)
_SERIAL = re.compile(rb'\s*\{[^{]*?"serial"\s*:\s*(\d{1,20})')


@dataclass(frozen=True, slots=True)
class Limits:
    """The size limits of a state.

    The stored record must fit in MAX_VALUE_BYTES, so that restores, export and import can treat it like any other
    value.
    """

    max_value_bytes: int

    @property
    def size(self) -> int:
        return EXPANSION * self.max_value_bytes

    def check(self, size: int, compressed_size: int = 0, fraction: float = 1.0) -> None:
        """Raise TooLarge if either size exceeds ``fraction`` of its limit."""
        most, most_compressed = int(fraction * self.size), int(fraction * (self.max_value_bytes - HEADER_BYTES))
        if size > most or compressed_size > most_compressed:
            raise TooLarge(
                f"the state is too large{' to lock' if fraction < 1 else ''}: the limit is {most} bytes, and "
                f"{most_compressed} once compressed. Split it, or raise app_max_value_bytes (MAX_VALUE_BYTES)"
            )

    def encoder_bytes(self, size: int) -> int:
        """The memory that ``compress`` needs: liblzma's tables, and the output twice."""
        return (2 << 20) + 8 * _window(size) + 2 * min(size, self.max_value_bytes)


def _window(size: int) -> int:
    return max(4096, min(size, WINDOW_BYTES))


class _Braces:
    """Detects a truncated JSON object by counting the braces outside strings.

    Parsing the JSON instead would block the worker, and could take 25 times its size in memory.
    """

    def __init__(self) -> None:
        self.depth, self.in_string, self._escape = 0, False, b""

    def feed(self, chunk: bytes) -> None:
        text = (self._escape + chunk).replace(b"\\\\", b"").replace(b'\\"', b"")
        self._escape = b"\\" if text.endswith(b"\\") else b""
        parts = text.split(b'"')
        outside = b"".join(parts[self.in_string :: 2])
        self.depth += outside.count(b"{") - outside.count(b"}")
        self.in_string ^= len(parts) % 2 == 0


def compress(chunks: Iterable[bytes], expected_size: int, limits: Limits) -> Record:
    """Validate and compress an uploaded state. Raises BadValue, TooLarge."""
    lzma2 = {"id": lzma.FILTER_LZMA2, "preset": 1, "dict_size": _window(expected_size)}
    encoder, braces = lzma.LZMACompressor(filters=[lzma2]), _Braces()
    compressed, head, size = bytearray(), b"", 0
    for chunk in chunks:
        head += chunk[: CHUNK_BYTES - len(head)]
        size += len(chunk)
        braces.feed(chunk)
        compressed += encoder.compress(chunk)
        limits.check(size, len(compressed))
    compressed += encoder.flush()
    limits.check(size, len(compressed))
    if not _STATE.match(head):
        raise BadValue("the body is not a state: send a state file")
    if braces.depth or braces.in_string:
        raise BadValue("the state's JSON is incomplete: send the whole file")
    serial = _SERIAL.match(head)
    return Record(bytes(compressed), size, serial=int(serial[1]) if serial else 0)


def decompress(record: Record) -> Iterator[bytes]:
    """Yield the state in chunks.

    Raises BadValue if it is damaged. Stops once the output exceeds ``record.size``, because a client could have stored
    any bytes here through /v1/kv.
    """
    decoder, data, size = lzma.LZMADecompressor(lzma.FORMAT_XZ, DECODER_BYTES), record.compressed, 0
    with suppress(lzma.LZMAError):
        while not decoder.eof and size <= record.size and (chunk := decoder.decompress(data, CHUNK_BYTES)):
            data, size = b"", size + len(chunk)
            yield chunk
    if not decoder.eof or size != record.size:
        raise BadValue("the stored state is damaged: restore it with the restore_key runbook")
