"""The export format: JSON lines between a header and a trailer that counts them, so that a truncated file is
recognized.

The reader also accepts exports converted by other tools: gzip, UTF-16, a byte-order mark, any line endings, indented
JSON, or a JSON array.
"""

import base64
import contextlib
import gzip
import io
import json
import re
import time
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import IO, Any

from .keyspace import Entry

HEADER, TRAILER = "holdfast_export", "end_of_export"
FIELDS = ("key", "value", "value_base64", "expires", "ttl", "version")
#: The fields of a `consul kv export` record, whose value is Base64.
CONSUL_FIELDS = {"key", "flags", "value"}
#: Conversion hints for other tools' formats, keyed by a field that identifies the format. Without a hint, a user might
#: just remove the unknown fields, and import the Base64 values as text.
BASE64_SOURCES = {
    "flags": "If this is from Consul, its values are Base64. Convert it with: jq '.[] | {key, value_base64: .value}'",
    "LockIndex": (
        "Consul's values are Base64. Convert the file with: "
        """jq '.[] | {key: .Key, value_base64: (.Value // "")}'"""
    ),
    "kvs": (
        "etcd's keys and values are Base64. Convert them with: "
        """jq '.kvs[] | {key: (.key | @base64d), value_base64: (.value // "")}'"""
    ),
    "mod_revision": 'etcd\'s keys and values are Base64. Decode each "key", and rename "value" to "value_base64"',
}
MAX_KEY_BYTES, MAX_TTL_SECONDS = 512, 315_360_000
CHUNK, MAX_RECORD = 1 << 16, 1 << 27
_BETWEEN_RECORDS = re.compile(r"[\s,\[\]\ufeff]*")
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")


class BadFile(Exception):
    """The import's source is invalid or unreadable. The message says where and why."""


class Incomplete(BadFile):
    """The records that the file has are valid, but some are missing."""


@dataclass(frozen=True)
class Record:
    """One key to import. `expires` is in Unix milliseconds. `line` is 0 if the record is not from a file."""

    key: str
    value: bytes
    expires: float | None
    line: int = 0


def write(entries: Iterable[Entry], prefix: str, file: IO[bytes] | gzip.GzipFile) -> int:
    """Write an export and return the number of keys.

    The output is ASCII, so it survives a shell that converts encodings.
    """

    def line(fields: dict[str, Any]) -> None:
        file.write(json.dumps(fields).encode() + b"\n")

    line({HEADER: 1, "prefix": prefix, "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())})
    count = 0
    for entry in entries:
        try:
            value = {"value": entry.value.decode()}
        except UnicodeDecodeError:
            value = {"value_base64": base64.b64encode(entry.value).decode()}
        line(
            {
                "key": entry.key,
                **value,
                **({} if entry.expires is None else {"expires": entry.expires}),
                "version": entry.version,
            }
        )
        count += 1
    line({TRAILER: True, "keys": count})
    return count


def read(file: IO[bytes]) -> Iterator[Record]:
    """Yield the records of a seekable file, from its start.

    Raises BadFile at an invalid record. If records are missing, raises Incomplete after yielding the rest.
    """
    headers = trailers = promised = count = 0
    try:
        with _as_text(file) as text:
            for line, fields in _objects(text):
                if HEADER in fields:
                    if fields[HEADER] != 1:
                        raise BadFile(
                            f"line {line}: {HEADER} is {fields[HEADER]!r}, not 1: "
                            "the file was edited, or needs a newer client"
                        )
                    headers += 1
                elif TRAILER in fields:
                    if not isinstance(fields.get("keys"), int | float):
                        raise BadFile(f'line {line}: "keys" must be the number of exported keys')
                    trailers, promised = trailers + 1, promised + fields["keys"]
                else:
                    count += 1
                    yield _record(fields, line)
    except EOFError:
        raise Incomplete("it is truncated: the compressed data ends early") from None
    except (gzip.BadGzipFile, zlib.error, UnicodeError) as error:
        raise BadFile(f"it is damaged or truncated: {error}") from None
    if headers > trailers:
        raise Incomplete(f"it is truncated: the export's last line is missing, after {count} keys")
    if trailers and promised != count:
        raise Incomplete(f"it was edited or damaged: it has {count} keys, but {promised} were exported")
    if not (count or headers):
        raise BadFile("it is empty")


def key_fault(key: str) -> str:
    """Why the service would refuse the key; empty if it would not."""
    try:
        size = len(key.encode())
    except UnicodeEncodeError:
        return "the key is not valid UTF-8"
    if not 1 <= size <= MAX_KEY_BYTES:
        return f"the key has {size} bytes, not 1 to {MAX_KEY_BYTES}"
    return "the key contains a control character" if _CONTROL.search(key) else ""


@contextlib.contextmanager
def _as_text(file: IO[bytes]) -> Iterator[io.TextIOWrapper]:
    """Wrap `file` as text, detecting gzip and the encoding.

    Leaves `file` open. Invalid UTF-8 becomes surrogates, so that the record which contains it is reported with its
    line.
    """
    file.seek(0)
    compressed = file.read(2) == b"\x1f\x8b"
    file.seek(0)
    data: Any = gzip.GzipFile(fileobj=file, mode="rb") if compressed else file
    encoding = json.detect_encoding(data.read(4))
    data.seek(0)
    text = io.TextIOWrapper(data, encoding, "surrogateescape" if encoding.startswith("utf-8") else "strict")
    try:
        yield text
    finally:
        if not file.closed:
            text.detach()


def _objects(text: io.TextIOWrapper) -> Iterator[tuple[int, dict[str, Any]]]:
    """Yield (starting line number, object) for each JSON object.

    Holds only one in memory, even if all are on one line.
    """
    decode = json.JSONDecoder(object_pairs_hook=_unique).raw_decode
    buffer, at, line, open_arrays = "", 0, 1, 0
    while True:
        skipped = found[0] if (found := _BETWEEN_RECORDS.match(buffer, at)) else ""
        at, line, open_arrays = (
            at + len(skipped),
            line + skipped.count("\n"),
            open_arrays + skipped.count("[") - skipped.count("]"),
        )
        if buffer[at : at + 1] not in ("{", ""):
            raise BadFile(f'line {line}: expected a JSON object such as {{"key": "k", "value": "v"}}')
        try:
            fields, end = decode(buffer, at)
        except json.JSONDecodeError as error:
            if "\n" in buffer[error.pos :].rstrip() or len(buffer) - at > MAX_RECORD:
                wrong = line + buffer.count("\n", at, error.pos)
                raise BadFile(f"line {wrong}: invalid JSON: {error.msg.removesuffix(' at')}") from None
            if more := text.read(max(CHUNK, len(buffer) - at)):
                buffer, at = buffer[at:] + more, 0
                continue
            if at < len(buffer) or open_arrays:
                raise Incomplete(f"it is truncated, or its last record is invalid JSON (line {line})") from None
            return
        except BadFile as error:
            raise BadFile(f"line {line}: {error}") from None
        except (RecursionError, ValueError):
            raise BadFile(f"line {line}: not a record of a key and a value") from None
        yield line, fields
        at, line = end, line + buffer.count("\n", at, end)


def _unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    if len(fields := dict(pairs)) < len(pairs):
        raise BadFile("a field is repeated. Give each key an object of its own")
    return fields


def _record(fields: dict[str, Any], line: int) -> Record:
    def bad(why: str) -> BadFile:
        return BadFile(f"line {line}: {why}")

    if fields.keys() == CONSUL_FIELDS:
        if fields["flags"] != 0:
            raise bad("Holdfast cannot store Consul's flags. To drop them, convert the file with: jq 'map(.flags = 0)'")
        fields = {"key": fields["key"], "value_base64": fields["value"]}
    if unknown := [name for name in fields if name not in FIELDS]:
        hint = next(
            (text for name, text in BASE64_SOURCES.items() if name in fields), f"The fields are {', '.join(FIELDS)}"
        )
        raise bad(f"unknown field {unknown[0]!r}. {hint}")
    key, text, encoded, expires, ttl = (fields.get(name) for name in FIELDS[:5])
    if fault := key_fault(key) if isinstance(key, str) else '"key" must be a string':
        raise bad(fault)
    if (text is None) == (encoded is None) or not isinstance(encoded if text is None else text, str):
        raise bad('give either "value" or "value_base64", as a string in quotes')
    try:
        value = base64.b64decode("".join(str(encoded).split()), validate=True) if text is None else text.encode()
    except ValueError:
        raise bad(
            "the value is not Base64" if text is None else "the value is not valid UTF-8. Save the file as UTF-8"
        ) from None
    now = time.time()
    if ttl is not None:
        if expires is not None or type(ttl) not in (int, float) or not 0 < ttl <= MAX_TTL_SECONDS:
            raise bad(f'"ttl" must be a number of seconds above 0 and up to {MAX_TTL_SECONDS}, and excludes "expires"')
        expires = (now + ttl) * 1000
    elif expires is not None and (
        type(expires) not in (int, float) or not 1e11 < expires < (now + 2 * MAX_TTL_SECONDS) * 1000
    ):
        # A time in Unix seconds would be read as long expired.
        raise bad('"expires" must be a number of Unix milliseconds, such as 1800000000000')
    return Record(str(key), value, expires, line)
