"""`holdfast pseudonym` and its inverse, `holdfast find-key`, which hashes every stored key. Both are read-only."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator

from . import settings
from .errors import SettingsError
from .escaping import printable
from .region.scan import PAGE_KEYS, ReadFailed, Reads
from .telemetry import logs
from .telemetry.audit import Audit

READ_FAILED, NOT_FOUND = 3, 4


def execute(pseudonyms: list[str], from_stdin: bool) -> int:
    """Prints a line for each pseudonym that was found, and returns the exit code. Raises SettingsError."""
    for text in pseudonyms:
        if not re.fullmatch("p:[0-9a-f]{24}", text):
            raise SettingsError(f"find-key: {text!r} is not a pseudonym: give p: and 24 hex digits, as in the log")
    loaded = settings.load(os.environ)
    logs.configure("ERROR", {"mode": "find-key"}, sys.stderr)
    audits = _audits(loaded)
    missing = set(pseudonyms)

    def search(keys: Iterator[bytes]) -> None:
        for raw in keys:
            key = raw.decode("utf-8", "surrogateescape")
            for pseudonym in missing.intersection(audit.hide(key) for audit in audits):
                sys.stdout.write(f"{pseudonym} {printable(key)}\n")
                missing.remove(pseudonym)
            if not missing:
                return

    code = NOT_FOUND
    if from_stdin:
        search(line.rstrip(b"\r\n") for line in sys.stdin.buffer)
    else:
        region = settings.load_nodes(os.environ)
        with Reads(region.nodes, region.redis, max(2.0, region.network_timeout_sec)) as reads:
            for node in region.nodes:
                try:
                    search(_stored_keys(reads, node))
                except ReadFailed as error:
                    sys.stderr.write(f"holdfast find-key: cannot read {error}. Run holdfast health\n")
                    code = READ_FAILED
                if not missing:
                    break
    for pseudonym in sorted(missing):
        sys.stderr.write(
            f"holdfast find-key: no key matches {pseudonym}. The secret key may have been rotated since, "
            "or the key deleted: --stdin tests a list of candidates\n"
        )
    return code if missing else 0


def print_pseudonyms(keys: list[str]) -> None:
    """Print the keys' pseudonyms, one per line, as patterns for `grep -Ff -`.

    During a secret rotation, each key has two pseudonyms. Raises SettingsError.
    """
    loaded = settings.load(os.environ)
    keys = keys or re.findall(r"[^\r\n]+", sys.stdin.buffer.read().decode("utf-8-sig", "surrogateescape"))
    if not keys or not all(keys):
        raise SettingsError("pseudonym: the key is empty: give keys as arguments, or one per line on stdin")
    if not loaded.audit_pseudonymise:
        sys.stderr.write("holdfast pseudonym: AUDIT_PSEUDONYMISE is off, so search newer lines for the key itself\n")
    audits = _audits(loaded)
    sys.stdout.writelines(f"{audit.hide(key)}\n" for key in keys for audit in audits)


def _audits(loaded: settings.Settings) -> list[Audit]:
    return [Audit(secret, pseudonymise=True) for secret in (loaded.secret_key, loaded.secret_key_previous) if secret]


def _stored_keys(reads: Reads, node: str) -> Iterator[bytes]:
    """Yield the keys of both modes, including tombstones. Raises ReadFailed."""
    cursor = b"0"
    while True:
        cursor, names = reads.plain(node, "SCAN", cursor, "MATCH", "[ac]p:*", "COUNT", PAGE_KEYS).result()
        yield from (name.partition(b":")[2] for name in names)
        if cursor == b"0":
            return
