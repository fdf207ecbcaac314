"""The file that `holdfast region compare` writes and `holdfast region replay` reads.

It has one JSON line per lost write, then a summary line that makes truncation detectable. It contains user data, so its
mode is 0600. It is renamed into place only when complete.
"""

from __future__ import annotations

import json
import os
import sys
from base64 import b64decode, b64encode
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO

from .. import kinds
from ..errors import SettingsError

STDOUT = "-"
_FIELDS = {"face", "key", "kind", "value", "version", "class", "there"}
#: Expiry times this close count as equal. A replay sends the expiry time as a TTL and the service converts it back,
#: which shifts it by the clock skew.
SAME_DEADLINE_MS = 5000


@dataclass(frozen=True, slots=True)
class Content:
    """A key's value and expiry time.

    ``value`` is None if the key is absent. ``expires_ms`` is in Unix milliseconds, or None if the key does not expire.
    """

    value: bytes | None
    expires_ms: int | None = None

    @staticmethod
    def stored(kind: str | bytes, value: bytes | None) -> Content:
        """Build from a node's stored fields ``k`` and ``v``."""
        return ABSENT if kinds.is_tombstone(kind) else Content(value or b"", kinds.parse_leniently(kind).expires_ms)

    @staticmethod
    def of(record: dict[str, Any]) -> Content:
        """Parse the JSON fields that ``fields`` produces. Raises ValueError."""
        if record["kind"] == "tombstone":
            return ABSENT
        text, binary, expires = record["value"], record.get("value_base64"), record.get("expires")
        if not isinstance(binary if text is None else text, str) or not isinstance(expires, int | None):
            raise ValueError("invalid value or deadline")
        value = b64decode(str(binary), validate=True) if text is None else text.encode("utf-8", "surrogateescape")
        return Content(value, expires)

    def fields(self) -> dict[str, Any]:
        """The JSON fields. A value that is not UTF-8 goes into ``value_base64``, and ``value`` is null."""
        if self.value is None:
            return {"kind": "tombstone", "value": None}
        fields: dict[str, Any] = {"kind": "value"}
        try:
            fields["value"] = self.value.decode()
        except UnicodeDecodeError:
            fields |= {"value": None, "value_base64": b64encode(self.value).decode()}
        return fields if self.expires_ms is None else fields | {"expires": self.expires_ms}

    def at(self, now_ms: int) -> Content:
        return ABSENT if self.expires_ms is not None and self.expires_ms <= now_ms else self

    def matches(self, other: Content) -> bool:
        return self.value == other.value and abs((self.expires_ms or 0) - (other.expires_ms or 0)) <= SAME_DEADLINE_MS


ABSENT = Content(None)


def there_field(version: str, deleted: bool, expires_ms: int | None) -> dict[str, Any]:
    """Build a line's "there" field: the key's state in the active region at the time of the comparison."""
    there = {"version": version, "kind": "tombstone" if deleted else "value"}
    return there if expires_ms is None else {**there, "expires": expires_ms}


class LostFile:
    """Writes to a temporary file, which ``end`` renames to ``path``. "-" is standard output."""

    def __init__(self, path: str) -> None:
        self._path, self.lines = path, 0
        self._temporary = f"{path}.{os.getpid()}.part"
        if path == STDOUT:
            self._out: BinaryIO = sys.stdout.buffer
            return
        try:
            self._out = os.fdopen(os.open(self._temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb")
        except OSError as error:
            raise SettingsError(f"--out {path}: cannot be written ({error.strerror})") from None

    def line(self, record: dict[str, Any]) -> None:
        self._out.write(json.dumps(record).encode() + b"\n")
        self.lines += 1

    def end(self, summary: dict[str, Any]) -> None:
        self._out.write(json.dumps(summary).encode() + b"\n")
        self._out.flush()
        if self._path != STDOUT:
            os.fsync(self._out.fileno())
            self._out.close()
            Path(self._temporary).replace(self._path)

    def abandon(self) -> None:
        """Remove the temporary file after a failure."""
        if self._path != STDOUT and not self._out.closed:
            self._out.close()
            Path(self._temporary).unlink()


def read_summary(path: Path) -> dict[str, Any]:
    """Validate the whole file and return its summary. Raises SettingsError if it is truncated or damaged."""
    last, count = b"", 0
    try:
        with path.open("rb") as lines:
            for line in lines:
                if count and not _is_usable(_parsed(last)):
                    raise SettingsError(f"{path}: line {count} is damaged: fetch the file again or rerun compare")
                last, count = line, count + 1
    except OSError as error:
        raise SettingsError(f"{path}: cannot be read ({error.strerror})") from None
    summary = _parsed(last) if last.endswith(b"\n") else {}
    if summary.get("type") != "summary":
        raise SettingsError(f"{path}: truncated (no summary line): fetch the file again or rerun compare")
    if summary.get("lines") != count - 1:
        raise SettingsError(
            f"{path}: has {count - 1} lines, but its summary says {summary.get('lines')}: fetch the file again or "
            "rerun compare"
        )
    return summary


def read_lines(path: Path) -> Iterator[dict[str, Any]]:
    with path.open("rb") as lines:
        for line in lines:
            record = _parsed(line)
            if record.get("type") != "summary":
                yield record


def _is_usable(record: dict[str, Any]) -> bool:
    try:
        return set(record) >= _FIELDS and Content.of(record) is not None
    except ValueError:
        return False


def _parsed(line: bytes) -> dict[str, Any]:
    try:
        record = json.loads(line)
    except ValueError:
        return {}
    return record if isinstance(record, dict) else {}
