"""/v1/tfstate/<key>: Terraform's `http` state backend. ``Operations`` first checks the token, rate limit and lease.

Clients treat any 404 as an empty state, and would create every resource again. So 404 is returned only when a quorum
read finds no state. That response has the header NO_STATE; the edge does not pass on a 404 without it.
"""

from __future__ import annotations

import hashlib
import io
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import suppress

from ..cp.contract import Condition
from ..cp.service import CpService
from ..errors import (
    NO_KEY,
    OVERLOADED,
    BadRequest,
    NoQuorum,
    NoRoom,
    NotFound,
    PreconditionFailed,
    TooLarge,
    Unavailable,
)
from ..nodes.command import Admit
from ..tfstate.compression import CHUNK_BYTES, DECODER_BYTES, LOCKABLE, Limits, compress, decompress
from ..tfstate.record import MAX_LOCK_BYTES, Record, parse_lock
from . import kv_syntax
from .budget import SMALL_BYTES
from .request import Request
from .responses import Response, default_headers
from .unsupported import refuse_headers

NO_STATE = ("Holdfast-State", "none")
ATTEMPTS = 3

Change = Callable[[Record], Record]


def from_holder(request: Request) -> bool:
    """Whether the request claims to come from the lock's holder.

    Such requests may use the rate limit's reserve, so that runs waiting for the lock cannot starve the holder.
    """
    return request.method == "UNLOCK" or (request.method == "POST" and "?ID=" in request.target)


class StateRequest:
    """Handles one /v1/tfstate request.

    ``reserve(n)`` takes n bytes from the ``transfers`` memory budget, or raises. ``admit(n)`` reserves room for an
    n-byte value in the ``work`` budget, and returns whether it fits. See budget.py.
    """

    def __init__(
        self, request: Request, key: str, cp: CpService, limits: Limits, reserve: Callable[[int], None], admit: Admit
    ) -> None:
        self._request, self._key, self._cp, self._limits = request, key, cp, limits
        self._reserve, self._admit = reserve, admit

    def read(self) -> Response:
        kv_syntax.parameters(self._request.target)
        record, _version = self._load()
        if not record.compressed:
            missing = NotFound("no state is stored under this key").because(NO_KEY)
            missing.headers = [NO_STATE]
            raise missing
        self._limits.check(record.size)
        self._reserve(record.size + min(record.size, DECODER_BYTES))
        state = io.BytesIO()
        for chunk in decompress(record):
            state.write(chunk)
            time.sleep(0)  # lets other requests run
        return Response(200, default_headers(), state.getvalue())

    def receive(self) -> tuple[str, Change]:
        """Reads the body. Returns the operation's name for the audit log, and the change that it asks for."""
        request, method = self._request, self._request.method
        refuse_headers(request.header)
        if request.header("if-match") is not None or request.header("if-none-match") is not None:
            raise BadRequest("a state takes no If-Match or If-None-Match: lock it instead")
        lock_id = kv_syntax.parameters(request.target, ("ID",) if method == "POST" else ()).get("ID")
        if method == "POST":
            state = self._upload()
            return "write", lambda record: record.saved(state, lock_id)
        body = b""
        for chunk in self._chunks(MAX_LOCK_BYTES):
            if len(body := body + chunk) > MAX_LOCK_BYTES:
                break
        if method == "DELETE":
            if body:
                raise BadRequest("nothing was deleted: a delete takes no body. Leave unlock_method at its default")
            return "delete", Record.deleted
        if method == "UNLOCK" and not body:  # Terraform's force-unlock does not send the ID
            return "force_unlock", Record.unlocked
        lock = parse_lock(body)
        if method == "UNLOCK":
            return "unlock", lambda record: record.unlocked(lock["ID"])
        return "lock", lambda record: self._with_room_to_grow(record).locked(lock)

    def commit(self, change: Change) -> str | None:
        """Apply ``change`` to the stored record with compare-and-set.

        Returns the new version, or None if there was nothing to change. NoRoom means that nothing was written.
        """
        for _attempt in range(ATTEMPTS):
            before, version = self._load()
            if (after := change(before)) == before:
                return None
            if not self._admit(len(after.compressed)):
                raise NoRoom
            value, unchanged = after.encode(), Condition(version is not None, version)
            with suppress(PreconditionFailed):
                if value is None:
                    return self._cp.delete(self._key, unchanged, self._admit).version
                return self._cp.write(self._key, value, None, unchanged, self._admit).version
        raise NoQuorum("other requests keep changing this state; nothing was written").because(OVERLOADED)

    def _upload(self) -> Record:
        request, limits = self._request, self._limits
        size = limits.size if request.length is None else request.length
        try:
            limits.check(size)
            self._reserve(limits.encoder_bytes(size))
            return compress(self._chunks(CHUNK_BYTES), size, limits)
        except (TooLarge, Unavailable):
            # Drain the body here: a state can be larger than what the worker drains after a rejected request, and a
            # client that is still sending would see a TCP reset instead of the error.
            for _ in range(2 * limits.size // SMALL_BYTES):
                if not request.receive(SMALL_BYTES):
                    break
                time.sleep(0)
            raise

    def _with_room_to_grow(self, record: Record) -> Record:
        if record.lock is None:
            self._limits.check(record.size, len(record.compressed), LOCKABLE)
        return record

    def _load(self) -> tuple[Record, str | None]:
        try:
            found = self._cp.read(self._key, self._admit)
        except NotFound:
            return Record(), None
        return Record.decode(found.value or b""), found.version

    def _chunks(self, most: int) -> Iterator[bytes]:
        """Yield the body in chunks. At the end, raise BadRequest if it does not match Content-Length or Content-MD5."""
        request, digest, size = self._request, hashlib.md5(usedforsecurity=False), 0
        while chunk := request.receive(most):
            digest.update(chunk)
            size += len(chunk)
            yield chunk
            time.sleep(0)  # lets other requests run
        if request.length not in (None, size):
            raise BadRequest("the body is shorter than its Content-Length")
        if request.header("content-md5") not in (None, b64encode(digest.digest()).decode()):
            raise BadRequest("the body does not match its Content-MD5: send it again")
