"""/v1/tfstate/<key>: Terraform's `http` state backend. ``Operations`` first checks the token, rate limit and lease.

Clients treat any 404 as an empty state, and would create every resource again. So 404 is returned only when a quorum
read finds no state. That response has the header NO_STATE; the edge does not pass on a 404 without it.
"""

from __future__ import annotations

import hashlib
import io
import re
import time
from base64 import b64encode
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial

from ..cp.contract import Condition
from ..cp.service import CpService
from ..errors import (
    NO_KEY,
    OVERLOADED,
    BadRequest,
    BadValue,
    Forbidden,
    NoQuorum,
    NoRoom,
    NotFound,
    PreconditionFailed,
    TooLarge,
    Unavailable,
)
from ..nodes.command import Admit
from ..tfstate.addresses import intended_key, lock_keys
from ..tfstate.compression import CHUNK_BYTES, DECODER_BYTES, LOCKABLE, Limits, compress, decompress
from ..tfstate.record import MAX_LOCK_BYTES, Lock, Record, parse_lock
from . import kv_syntax
from .budget import SMALL_BYTES
from .request import Request
from .responses import Response, default_headers
from .unsupported import refuse_headers

NO_STATE = ("Holdfast-State", "none")
ATTEMPTS = 3
#: How long a state may wait for memory. Only two large ones fit at once, and each takes up to a second of CPU. With the
#: work that follows, this must stay below the edge's edge_server_timeout_seconds.
WAIT_SEC = 8.0
#: The values of update_method. A run first uses it after changing resources, which is too late to refuse it.
SAVING = ("POST", "PUT", "PATCH")
#: Terraform's backend sends Go's default User-Agent.
_TERRAFORM = re.compile("Go-http-client|Terraform|OpenTofu", re.IGNORECASE)

Change = Callable[[Record], Record]


def from_holder(request: Request) -> bool:
    """Whether the request claims to come from the lock's holder.

    Such requests may use the rate limit's reserve, so that runs waiting for the lock cannot starve the holder.
    """
    return _unlocks(request) or (request.method in SAVING and "?ID=" in request.target)


def _unlocks(request: Request) -> bool:
    """Whether this is an UNLOCK, or stands for one under unlock_method = "DELETE".

    Terraform's force-unlock has an empty body, so only its headers tell it from a script that deletes the state.
    """
    if request.method != "DELETE":
        return request.method == "UNLOCK"
    return bool(request.length) or (
        request.header("content-md5") is not None
        and request.header("content-type") == "application/json"
        and _TERRAFORM.search(request.header("user-agent") or "") is not None
    )


def _unlock_if_holder(lock: Lock, record: Record) -> Record:
    """Handle lock data that came with one of SAVING. Only LOCK takes a lock, so its holder can only be unlocking."""
    if not record.is_held_by(lock):
        raise BadValue("the body is lock data, not a state: remove lock_method and unlock_method from the backend")
    return record.unlocked()


def response_bytes(record: Record) -> int:
    """The memory that ``response`` needs."""
    return len(record.compressed) + record.size + min(record.size, DECODER_BYTES)


def response(record: Record) -> Response:
    state = io.BytesIO()
    for chunk in decompress(record):
        state.write(chunk)
        _let_others_run()
    return Response(200, default_headers(), state.getvalue())


def _let_others_run() -> None:
    """Yield for one turn of the event loop. After sleep(0), gevent would resume here without polling the sockets."""
    time.sleep(1e-6)


class StateRequest:
    """Handles one /v1/tfstate request.

    ``reserve(n)`` takes n bytes from the ``transfers`` memory budget, or raises. ``admit(n)`` reserves room for an
    n-byte value in the ``work`` budget, and returns whether it fits. See admission.py. ``authorize(key)`` raises
    Forbidden unless the token covers that key.
    """

    def __init__(
        self,
        request: Request,
        key: str,
        cp: CpService,
        limits: Limits,
        reserve: Callable[[int], None],
        admit: Admit,
        authorize: Callable[[str], None],
    ) -> None:
        self._request, self._key, self._cp, self._limits = request, key, cp, limits
        self._reserve, self._admit, self._authorize = reserve, admit, authorize
        #: The size of the state that ``receive`` has read, if any.
        self.compressed_bytes = 0
        #: The ID in the lock data of an unlock request.
        self._unlock_id: str | None = None

    def read(self) -> Record:
        """Fetch the state, still compressed. Raises NotFound."""
        kv_syntax.parameters(self._request.target)
        if self._request.length and self._request.header("content-md5"):  # a 200 would pass for a lock or a save
            raise BadRequest("a GET cannot lock, unlock or save: remove the *_method options from the backend")
        record, _version = self._load(self._key)
        if not record.compressed:
            missing = NotFound("no state is stored under this key").because(NO_KEY)
            missing.headers = [NO_STATE]
            raise missing
        self._limits.check(record.size)
        return record

    def receive(self) -> tuple[str, Change]:
        """Reads the body. Returns the operation's name for the audit log, and the change that it asks for."""
        request, method = self._request, self._request.method
        refuse_headers(request.header)
        if request.header("if-match") is not None or request.header("if-none-match") is not None:
            raise BadRequest("a state takes no If-Match or If-None-Match: lock it instead")
        lock_id = kv_syntax.parameters(request.target, ("ID",) if method in SAVING else ()).get("ID")
        if method in SAVING:
            return self._receive_state(lock_id)
        body = self._short_body()
        if method == "LOCK":
            lock = parse_lock(body)
            return "lock", lambda record: self._with_room_to_grow(record).locked(lock)
        if body:
            return "unlock", partial(Record.released, lock=self._lock_to_release(body))
        if _unlocks(request):  # Terraform's force-unlock does not send the ID
            return "force_unlock", Record.unlocked
        return "delete", Record.deleted

    def key_for(self, operation: str) -> str:
        """The key that an operation from ``receive`` changes. Only an unlock can change another than the request's."""
        if operation not in ("unlock", "force_unlock") or self._load(self._key)[0].lock:
            return self._key
        state = intended_key(self._key, lambda key: self._peek(key).size > 0) or self._key
        if self._unlock_id and (separate := self._separate_lock(state, self._unlock_id)):
            return separate
        self._authorize(state)
        return state

    def commit(self, key: str, change: Change) -> str | None:
        """Apply ``change`` to the stored record with compare-and-set.

        Returns the new version, or None if there was nothing to change. NoRoom means that nothing was written.
        """
        for _attempt in range(ATTEMPTS):
            before, version = self._load(key)
            if (after := change(before)) == before:
                return None
            if not self._admit(len(after.compressed)):
                raise NoRoom
            value, unchanged = after.encode(), Condition(version is not None, version)
            with suppress(PreconditionFailed):
                if value is None:
                    return self._cp.delete(key, unchanged, self._admit).version
                return self._cp.write(key, value, None, unchanged, self._admit).version
        raise NoQuorum("other requests keep changing this state; nothing was written").because(OVERLOADED)

    def _receive_state(self, lock_id: str | None) -> tuple[str, Change]:
        chunks: Iterable[bytes] = self._chunks(CHUNK_BYTES)
        if lock_id is None and 0 < (self._request.length or 0) <= MAX_LOCK_BYTES:
            body = self._short_body()
            with suppress(BadRequest):
                return "unlock", partial(_unlock_if_holder, self._lock_to_release(body))
            chunks = [body]
        state = self._upload(chunks)
        self.compressed_bytes = len(state.compressed)
        return "write", partial(self._saved, state, lock_id)

    def _saved(self, state: Record, lock_id: str | None, record: Record) -> Record:
        """A run that holds a lock at a separate address has changed resources, so it may save an unlocked state."""
        if lock_id and record.lock is None and self._separate_lock(self._key, lock_id):
            return record.saved(state, None)
        return record.saved(state, lock_id)

    def _separate_lock(self, state_key: str, lock_id: str) -> str | None:
        """The key beside a state that holds nothing but the lock with this ID."""
        for key in lock_keys(state_key):
            record = self._peek(key)
            if not record.size and record.is_held_by({"ID": lock_id}):
                return key
        return None

    def _lock_to_release(self, body: bytes) -> Lock:
        lock = parse_lock(body)
        self._unlock_id = lock["ID"]
        return lock

    def _short_body(self) -> bytes:
        """Read the body, but stop once it is too long to be lock data."""
        body = b""
        for chunk in self._chunks(MAX_LOCK_BYTES):
            if len(body := body + chunk) > MAX_LOCK_BYTES:
                break
        return body

    def _upload(self, chunks: Iterable[bytes]) -> Record:
        request, limits = self._request, self._limits
        size = limits.size if request.length is None else request.length
        try:
            limits.check(size)
            self._reserve(limits.encoder_bytes(size))
            return compress(chunks, size, limits)
        except (TooLarge, Unavailable):
            # Drain the body here: a state can be larger than what the worker drains after a rejected request, and a
            # client that is still sending would see a TCP reset instead of the error.
            for _ in range(2 * limits.size // SMALL_BYTES):
                if not request.receive(SMALL_BYTES):
                    break
                _let_others_run()
            raise

    def _with_room_to_grow(self, record: Record) -> Record:
        if record.lock is None:
            self._limits.check(record.size, len(record.compressed), LOCKABLE)
        return record

    def _peek(self, key: str) -> Record:
        """Another key's record. It is empty if the token does not cover that key, or the key holds something else."""
        try:
            self._authorize(key)
            return self._load(key)[0]
        except (Forbidden, BadValue):
            return Record()

    def _load(self, key: str) -> tuple[Record, str | None]:
        try:
            found = self._cp.read(key, self._admit)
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
            _let_others_run()
        if request.length not in (None, size):
            raise BadRequest("the body is shorter than its Content-Length")
        if request.header("content-md5") not in (None, b64encode(digest.digest()).decode()):
            raise BadRequest("the body does not match its Content-MD5: send it again")
